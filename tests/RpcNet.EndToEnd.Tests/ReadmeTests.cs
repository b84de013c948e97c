using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace RpcNet.EndToEnd.Tests;

/// <summary>The README's example as a reader runs it: from the packages and with its commands, but on free ports.</summary>
[Tier(Tier.Release)]
public sealed class ReadmeTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string[] Packages =
        ["Abstractions", "Core", "Cluster", "Hosting", "Transports.Ngtcp2", "Transports.Ngtcp2.Native"];

    private readonly string _root = Directory.CreateTempSubdirectory("rpcnet-readme-").FullName;
    private readonly List<ChildProcess> _processes = [];
    private readonly string _page = File.ReadAllText(Path.Combine(Repository.Root, "README.md")).Split("## Example")[1].Split("\n## ")[0]
        .Replace("16001", $"{Ports.Find()}").Replace("16002", $"{Ports.Find()}");

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Example_BuiltFromThePackages_PrintsItsOutputAndSurvivesAKill()
    {
        await PackAsync();
        await Shell.RunAsync(Dotnet(Find("^dotnet (new .+)").Single(), folder: ""));
        await Shell.RunAsync(Dotnet(Find("^dotnet (add .+)").Single()));
        File.WriteAllText(Path.Combine(_root, "Hello", "Program.cs"), Find("```csharp file=Program.cs\n([^`]+)").Single());
        Assert.DoesNotMatch("warning (CS|RPCNET)", await Shell.RunAsync(Dotnet("build")));

        // Without ASP.NET Core's shared framework, the program really runs on the oldest Microsoft.Extensions.*.
        var assets = File.ReadAllText(Path.Combine(_root, "Hello", "obj", "project.assets.json"));
        var versions = Regex.Matches(assets, @"""Microsoft\.Extensions\.[\w.]+/([\d.]+)""").Select(static m => m.Groups[1].Value);
        Assert.Equal(["10.0.0", "10.0.1"], versions.Distinct().Order());
        var commands = Find("^dotnet (run .+)");
        var answers = Find("^(Hello Ada .+)");

        await Start(commands[0]).ExpectAsync("Application started", Limit);
        await Start(commands[1]).ExpectAsync("Application started", Limit);
        var client = Start(commands[2]);
        await client.ExpectAsync(answers[0], Limit);
        await client.ExpectAsync(answers[1], Limit);

        // The first worker is also the client's only director.
        await _processes[0].KillAsync(entireProcessTree: true);
        await client.ExpectAsync(answers[1], Limit, from: client.Lines.Length + 3);
    }

    private async Task PackAsync()
    {
        var filter = Path.Combine(_root, "Packages.slnf");
        var projects = Packages.Select(static name => $@"src\RpcNet.{name}\RpcNet.{name}.csproj");
        var solution = new { path = Repository.Solution, projects };
        File.WriteAllText(filter, JsonSerializer.Serialize(new { solution }));
        await WorkTreePackages.PackAsync(filter, Path.Combine(_root, "feed"));
        File.WriteAllText(
            Path.Combine(_root, "nuget.config"),
            """<configuration><packageSources><add key="rpcnet" value="feed" /></packageSources></configuration>""");
    }

    private string[] Find(string pattern) => [.. Regex.Matches(_page, pattern, RegexOptions.Multiline).Select(static m => m.Groups[1].Value)];

    private ChildProcess Start(string command)
    {
        _processes.Add(new ChildProcess(Dotnet(command)));
        return _processes[^1];
    }

    private ProcessStartInfo Dotnet(string command, string folder = "Hello") => new("dotnet", command.Split(' '))
    {
        WorkingDirectory = Path.Combine(_root, folder),
        Environment =
        {
            // The user's cache may have other packages of the same version.
            ["NUGET_PACKAGES"] = Path.Combine(_root, "cache"),
            ["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(_root, "certificates"),
        },
    };
}
