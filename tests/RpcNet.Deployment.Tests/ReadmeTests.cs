using System.Text.RegularExpressions;

namespace RpcNet.Deployment.Tests;

/// <summary>The README's example in new projects, built from the packages.</summary>
[Tier(Tier.CI)]
public sealed class ReadmeTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly ReaderFolder _folder = new();
    private readonly List<ChildProcess> _processes = [];
    private readonly string _page = File.ReadAllText(Path.Combine(Repository.Root, "README.md"));

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _folder.Dispose();
    }

    [Fact]
    public async Task Example_BuiltFromThePackages_AnswersAndSurvivesAKill()
    {
        await _folder.PackAsync();
        await BuildAsync("Server", template: "console");
        await BuildAsync("Client", template: "web");

        // Without ASP.NET Core's shared framework, the program really runs on the oldest Microsoft.Extensions.*.
        var assets = File.ReadAllText(Path.Combine(_folder.Root, "Server", "obj", "project.assets.json"));
        var versions = Regex.Matches(assets, @"""Microsoft\.Extensions\.[\w.]+/([\d.]+)""").Select(static m => m.Groups[1].Value);
        Assert.Equal(["11.0.0"], versions.Distinct().Order());

        var seed = $"127.0.0.1:{Ports.Find()}";
        var url = $"http://127.0.0.1:{Ports.Find()}";
        var first = Start("Server", seed, seed);
        await first.ExpectAsync("Application started", Limit);
        var client = Start("Client", $"127.0.0.1:{Ports.Find()}", seed, $"--urls={url}");
        await client.ExpectAsync("Application started", Limit);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal("Hello Ada", await http.GetStringAsync($"{url}/hello/Ada", TestContext.Current.CancellationToken));

        var second = $"127.0.0.1:{Ports.Find()}";
        Start("Server", second, seed);
        await client.ExpectAsync($"joined at {second}", Limit);
        await first.KillAsync();
        Assert.Equal("Hello Bob", await http.GetStringAsync($"{url}/hello/Bob", TestContext.Current.CancellationToken));
    }

    private async Task BuildAsync(string project, string template)
    {
        await DotnetAsync("new", template, "-o", project, "--no-restore");
        await DotnetAsync("add", project, "package", "RpcNet.Hosting", "--version", Find(@"--version (\S+)"));
        File.WriteAllText(Path.Combine(_folder.Root, project, "Contracts.cs"), Find("file=Contracts.cs\n([^`]+)"));
        File.WriteAllText(Path.Combine(_folder.Root, project, "Program.cs"), Find($"file={project}/Program.cs\n([^`]+)"));
        Assert.DoesNotMatch("warning (CS|RPCNET)", await DotnetAsync("build", project, "--no-restore"));
    }

    private Task<string> DotnetAsync(params string[] arguments) => Shell.RunAsync(_folder.Command("dotnet", arguments));

    private string Find(string pattern) => Assert.Single(Regex.Matches(_page, pattern)).Groups[1].Value;

    private ChildProcess Start(string project, string address, string seed, params string[] arguments)
    {
        var start = _folder.Command("dotnet", [$"{project}/bin/Debug/net11.0/{project}.dll", .. arguments]);
        start.Environment["DOTNET_ENVIRONMENT"] = "Development";
        start.Environment["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(_folder.Root, "certificates");
        start.Environment["RpcNet__Listen__Address"] = address;
        start.Environment["RpcNet__Cluster__Seeds"] = seed;
        _processes.Add(new ChildProcess(start));
        return _processes[^1];
    }
}
