using System.Diagnostics;
using System.Globalization;
using RpcNet.Hosting;

namespace RpcNet.Deployment.Tests;

/// <summary>The tutorial with real processes over real QUIC.</summary>
public sealed class TutorialTests
{
    [Fact]
    public async Task CommandOfTheReadme_Played_SeesEveryEventAndLosesNoTask()
    {
        var readme = await File.ReadAllLinesAsync(Path.Combine(Repository.Root, "README.md"));
        var command = readme.First(static line => line.Contains("--play")).Split('#')[0].Trim().Split(' ');
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = Repository.Root };
        start.Environment["LC_ALL"] = "de_DE.UTF-8";

        // The command then finds the sample built. A build server would keep the output open after the command has ended.
        start.Environment["Configuration"] = Repository.Configuration;
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        foreach (var name in new[] { "DIRECTOR_PORT", "WORKER_A_PORT", "WORKER_B_PORT" })
        {
            start.Environment[name] = Ports.Find().ToString(CultureInfo.InvariantCulture);
        }

        var (code, printed) = await Shell.TryAsync(start, TimeSpan.FromMinutes(10));
        Assert.True(code == 0, printed);
        Assert.Contains("tasks lost / done twice      0 / 0", printed);
        Assert.Matches(Engine.IsAvailable ? "\nprotocol +QUIC\r?\n" : "\nprotocol +TCP", printed);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task CommandsOfThePage_InFourTerminals_ShareTheTasks()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var commands = ReadCommandsOfThePage();
        await using var director = SampleProcess.StartCommand(commands[0], folder.Path);
        await using var first = SampleProcess.StartCommand(commands[1], folder.Path);
        await using var second = SampleProcess.StartCommand(commands[2], folder.Path);
        await using var client = SampleProcess.StartCommand(commands[3], folder.Path);

        await director.ExpectAsync("Worker pool status: 2 workers available", 120);
        await client.ExpectAsync("completed by worker: worker-a", 120);
        await client.ExpectAsync("completed by worker: worker-b", 120);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Client_ItsLastWorkerIsKilledAndAnotherStarts_Continues()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var address = ("DIRECTOR_ADDR", $"127.0.0.1:{Ports.Find()}");
        await using var director = SampleProcess.Start("director", folder.Path, address);
        await using var client = SampleProcess.Start("client", folder.Path, address);
        await using (var first = StartWorker("a"))
        {
            await client.ExpectAsync("completed by worker: a", 120);
        }

        await director.ExpectAsync("Node a failed");
        await client.ExpectAsync("❌ Task task-");
        await using var second = StartWorker("b");
        await client.ExpectAsync("completed by worker: b", 120);

        SampleProcess StartWorker(string label) => SampleProcess.Start(
            "worker", folder.Path, address, ("WORKER_ADDR", $"127.0.0.1:{Ports.Find()}"), ("WORKER_LABEL", label));
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Role_NotOnTheCommandLine_ComesFromAppsettings()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var address = $"127.0.0.1:{Ports.Find()}";

        await using var process = SampleProcess.StartCommand($"dotnet run --no-build -e DIRECTOR_ADDR={address}", folder.Path);

        await process.ExpectAsync($"Director ready - listening on {address}", 120);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Worker_StartedBeforeDirector_JoinsWhenItAppears()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var director = $"127.0.0.1:{Ports.Find()}";
        await using var worker = SampleProcess.Start(
            "worker", folder.Path, ("DIRECTOR_ADDR", director), ("WORKER_ADDR", $"127.0.0.1:{Ports.Find()}"), ("WORKER_LABEL", "early"));
        await worker.ExpectAsync("RpcNet:Cluster:Seeds");
        Assert.False(worker.HasExited, worker.Output);

        await using var late = SampleProcess.Start("director", folder.Path, ("DIRECTOR_ADDR", director));
        await late.ExpectAsync("- early at 127.0.0.1:");
        await worker.ExpectAsync("Worker 'early' is running and ready to handle requests");
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Production_WithIssuedIdentities_ServesTheClient()
    {
        Engine.Require();
        using var folder = new TempFolder();
        using (var authority = ClusterAuthority.Create(Path.Combine(folder.Path, "authority"), "tutorial"))
        {
            authority.IssueMember(Path.Combine(folder.Path, "director"), "director").Dispose();
            authority.IssueMember(Path.Combine(folder.Path, "worker"), "worker-1").Dispose();
            authority.IssueClient(Path.Combine(folder.Path, "client"), "client").Dispose();
        }

        var address = $"127.0.0.1:{Ports.Find()}";
        (string, string)[] InProduction(string identity) =>
        [
            ("DOTNET_ENVIRONMENT", "Production"), ("RpcNet__Certificates__Directory", Path.Combine(folder.Path, identity)), ("DIRECTOR_ADDR", address),
        ];
        await using var director = SampleProcess.Start("director", folder.Path, InProduction("director"));
        await using var worker = SampleProcess.Start(
            "worker", folder.Path, [.. InProduction("worker"), ("WORKER_ADDR", $"127.0.0.1:{Ports.Find()}"), ("WORKER_LABEL", "a")]);
        await director.ExpectAsync("- a at 127.0.0.1:");

        await using var client = SampleProcess.Start("client", folder.Path, InProduction("client"));
        await worker.ExpectAsync("[a] Processing task: task-1");
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task Worker_Interrupted_LeavesGracefully()
    {
        Engine.Require();
        Assert.SkipUnless(OperatingSystem.IsLinux() || OperatingSystem.IsMacOS(), "Ctrl+C is sent as SIGINT.");
        using var folder = new TempFolder();
        var address = $"127.0.0.1:{Ports.Find()}";
        await using var director = SampleProcess.Start("director", folder.Path, ("DIRECTOR_ADDR", address));
        await using var worker = SampleProcess.Start(
            "worker", folder.Path, ("DIRECTOR_ADDR", address), ("WORKER_ADDR", $"127.0.0.1:{Ports.Find()}"), ("WORKER_LABEL", "leaver"));
        await director.ExpectAsync("- leaver at 127.0.0.1:");
        await worker.ExpectAsync("Worker 'leaver' is running and ready to handle requests");

        worker.Interrupt();

        await director.ExpectAsync("Node leaver left");
        Assert.Equal(0, await worker.ExitAsync());
        Assert.DoesNotContain("Node leaver failed", director.Output);
    }

    /// <summary>The four commands that start the cluster, with free ports.</summary>
    private static string[] ReadCommandsOfThePage()
    {
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs/get-started/tutorial.md"))
            .Replace("dotnet run --no-build ", $"dotnet run --no-build -e DIRECTOR_ADDR=127.0.0.1:{Ports.Find()} ", StringComparison.Ordinal)
            .Replace(":62001 ", $":{Ports.Find()} ", StringComparison.Ordinal)
            .Replace(":62002 ", $":{Ports.Find()} ", StringComparison.Ordinal);
        var commands = page.Split('\n').Where(static line => line.StartsWith("dotnet run --no-build")).ToArray();
        Assert.Equal(4, commands.Length);
        return commands;
    }
}
