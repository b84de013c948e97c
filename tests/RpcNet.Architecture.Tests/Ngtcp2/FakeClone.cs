using System.Diagnostics;

namespace RpcNet.Architecture.Tests.Ngtcp2;

/// <summary>A copy of what the native package's build needs, which pins a <see cref="FakeBuild"/>.</summary>
internal sealed class FakeClone : IDisposable
{
    public const string Project = "src/RpcNet.Transports.Ngtcp2.Native";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    public FakeClone()
    {
        foreach (var folder in new[] { ".", "eng", "eng/FetchNgtcp2", Project })
        {
            var copy = Directory.CreateDirectory(Path.Combine(Root, folder)).FullName;
            foreach (var file in new DirectoryInfo(Path.Combine(Repository.Root, folder)).GetFiles())
            {
                if (file.Name != ".git")
                {
                    file.CopyTo(Path.Combine(copy, file.Name));
                }
            }
        }

        Pin(Pinned);
    }

    public static string BuiltProgram => Path.Combine(Repository.Binaries("eng", "FetchNgtcp2"), "FetchNgtcp2.dll");

    public static FakeBuild Pinned { get; } = new();

    public string Root { get; } = Directory.CreateTempSubdirectory("rpcnet clone, ").FullName;

    public string Files => Path.Combine(Root, "artifacts", "ngtcp2", "files");

    /// <summary>The processes' variables. No test uses the machine's own mirror or proxy.</summary>
    public Dictionary<string, string?> Variables { get; } = new()
    {
        ["Ngtcp2Source"] = null,
        ["RPCNET_DEBIAN_SOURCES"] = "no-such.list",
        ["no_proxy"] = "127.0.0.1",
    };

    /// <summary>Writes the manifest as a checkout with CRLF has it.</summary>
    public void Pin(FakeBuild build) =>
        File.WriteAllText(Path.Combine(Root, "eng", "ngtcp2-manifest.txt"), build.Manifest.ReplaceLineEndings("\r\n"));

    /// <summary>Runs the program without a build.</summary>
    public Task<(int Code, string Output)> FetchAsync(string source, params string[] options)
    {
        Variables["Ngtcp2Source"] = source;
        return DotnetAsync([BuiltProgram, "eng/ngtcp2-manifest.txt", "artifacts/ngtcp2", .. options]);
    }

    /// <param name="command">"build" or "pack".</param>
    public Task<(int Code, string Output)> BuildAsync(string command, params string[] options) =>
        DotnetAsync([command, Project, "-v:quiet", "-p:UseSharedCompilation=true", "-p:NuGetAudit=false", .. options]);

    public void WriteDebs(string folder, FakeBuild build)
    {
        Directory.CreateDirectory(Path.Combine(Root, folder));
        foreach (var (name, content) in build.CreateDebs())
        {
            File.WriteAllBytes(Path.Combine(Root, folder, name), content);
        }
    }

    public void AssertHas(FakeBuild build)
    {
        Assert.Equal(build.Manifest, build.ComputeManifest(Files));
        Assert.Equal(build.Manifest, File.ReadAllText(Path.Combine(Files, "manifest.txt")));
        Assert.Equal("MIT", File.ReadAllText(Path.Combine(Files, "runtimes", "ngtcp2-LICENSE.txt")));
    }

    public void Dispose() => Directory.Delete(Root, recursive: true);

    private async Task<(int Code, string Output)> DotnetAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = Root };
        foreach (var (name, value) in Variables)
        {
            start.Environment[name] = value;
        }

        var (code, output) = await Shell.TryAsync(start, Limit);
        return (code, output);
    }
}
