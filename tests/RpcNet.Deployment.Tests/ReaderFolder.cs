using System.Diagnostics;
using System.Text.Json;

namespace RpcNet.Deployment.Tests;

/// <summary>An empty folder in which a reader follows a page, with the work tree's packages as a NuGet source.</summary>
internal sealed class ReaderFolder : IDisposable
{
    private static readonly string[] Packages =
        ["Abstractions", "Core", "Cluster", "Hosting", "Transports.Ngtcp2", "Transports.Ngtcp2.Native"];

    public string Root { get; } = Directory.CreateTempSubdirectory("rpcnet-reader-").FullName;

    public async Task PackAsync()
    {
        var filter = Path.Combine(Root, "Packages.slnf");
        var projects = Packages.Select(static name => $@"src\RpcNet.{name}\RpcNet.{name}.csproj");
        var solution = new { path = Repository.Solution, projects };
        File.WriteAllText(filter, JsonSerializer.Serialize(new { solution }));
        await WorkTreePackages.PackAsync(filter, Path.Combine(Root, "feed"));
        File.WriteAllText(
            Path.Combine(Root, "nuget.config"),
            """<configuration><packageSources><add key="rpcnet" value="feed" /></packageSources></configuration>""");
    }

    public ProcessStartInfo Command(string program, params string[] arguments) => new(program, arguments)
    {
        WorkingDirectory = Root,
        Environment =
        {
            // The user's cache may have other packages of the same version.
            ["NUGET_PACKAGES"] = Path.Combine(Root, "cache"),
        },
    };

    public void Dispose() => Directory.Delete(Root, recursive: true);
}
