using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.CodeAnalysis;

namespace RpcNet.Compatibility.Tests.Version01.Support;

/// <summary>A compiled program with its settings, and the processes that run it in the Development environment.</summary>
internal sealed class Application : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("rpcnet-compatibility-");
    private readonly ConcurrentQueue<string> _output = new();
    private readonly List<Process> _processes = [];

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

    public static string FindFreeAddress()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket.LocalEndPoint!.ToString()!;
    }

    /// <param name="command">Arguments, and variables such as "WORKER_LABEL=a".</param>
    public Process Start(string command)
    {
        var words = command.Split(' ').ToLookup(static word => word.Contains('=', StringComparison.Ordinal));
        var start = new ProcessStartInfo("dotnet", ["App.dll", .. words[false]])
        {
            WorkingDirectory = _folder.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["DOTNET_ENVIRONMENT"] = "Development", ["HOME"] = _folder.FullName, ["XDG_DATA_HOME"] = _folder.FullName },
        };
        foreach (var variable in words[true].Select(static word => word.Split('=')))
        {
            start.Environment[variable[0]] = variable[1];
        }

        var process = Process.Start(start)!;
        _processes.Add(process);
        process.OutputDataReceived += (_, e) => _output.Enqueue(e.Data ?? "");
        process.ErrorDataReceived += (_, e) => _output.Enqueue(e.Data ?? "");
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    /// <summary>Waits until one of the processes has printed a text.</summary>
    public async Task ExpectAsync(string text)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (var ticks = 0; !_output.Any(line => line.Contains(text, StringComparison.Ordinal)); ticks++)
        {
            if (ticks == 2400 || _processes.TrueForAll(static p => p.HasExited))
            {
                Assert.Fail($"Nobody printed '{text}':\n{string.Join('\n', _output)}");
            }

            await timer.WaitForNextTickAsync();
        }
    }

    public void Dispose()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            process.WaitForExit();
            process.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private string Locate(string file) => Path.Combine(_folder.FullName, Path.GetFileName(file));
}
