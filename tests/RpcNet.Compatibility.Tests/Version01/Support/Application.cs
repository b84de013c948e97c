using System.Diagnostics;
using Microsoft.CodeAnalysis;

namespace RpcNet.Compatibility.Tests.Version01.Support;

/// <summary>A compiled program with its settings, and the processes that run it in the Development environment.</summary>
internal sealed class Application : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-compatibility-");
    private readonly List<ChildProcess> _processes = [];

    public Application(IReadOnlyCollection<(string Path, string Text)> files)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The test makes symbolic links, which needs a privilege on Windows.");
        File.WriteAllBytes(Locate("App.dll"), Compiler.Emit("App", files, OutputKind.ConsoleApplication));
        foreach (var extension in (string[])["runtimeconfig.json", "deps.json"])
        {
            File.Copy(Path.ChangeExtension(typeof(Application).Assembly.Location, extension), Locate($"App.{extension}"));
        }

        foreach (var library in Directory.GetFiles(AppContext.BaseDirectory, "*.dll"))
        {
            File.CreateSymbolicLink(Locate(library), library);
        }

        foreach (var (path, text) in files.Where(static f => Path.GetFileName(f.Path).StartsWith("appsettings", StringComparison.Ordinal)))
        {
            File.WriteAllText(Locate(path), text);
        }
    }

    /// <param name="command">Arguments, and variables such as "WORKER_LABEL=a".</param>
    public ChildProcess Start(string command)
    {
        var words = command.Split(' ').ToLookup(static word => word.Contains('=', StringComparison.Ordinal));
        var start = new ProcessStartInfo("dotnet", ["App.dll", .. words[false]])
        {
            WorkingDirectory = _folder.FullName,
            Environment = { ["DOTNET_ENVIRONMENT"] = "Development", ["HOME"] = _folder.FullName, ["XDG_DATA_HOME"] = _folder.FullName },
        };
        foreach (var variable in words[true].Select(static word => word.Split('=')))
        {
            start.Environment[variable[0]] = variable[1];
        }

        var process = new ChildProcess(start);
        _processes.Add(process);
        return process;
    }

    /// <summary>Waits until one of the processes has printed a text.</summary>
    public async Task ExpectAsync(string text)
    {
        await Eventually.True(() => Task.FromResult(IsPrinted() || _processes.TrueForAll(static p => p.HasExited)), Describe);
        Assert.True(IsPrinted(), Describe());

        bool IsPrinted() => _processes.Exists(p => p.Output.Contains(text, StringComparison.Ordinal));

        string Describe() => $"Nobody printed '{text}':\n{string.Join("\n\n", _processes.Select(static p => p.Output))}";
    }

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _folder.Delete(recursive: true);
    }

    private string Locate(string file) => Path.Combine(_folder.FullName, Path.GetFileName(file));
}
