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
        Assert.Matches(Engine.IsAvailable ? "\nprotocol +QUIC\r?\n" : "\nprotocol +TCP, because no QUIC library", printed);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task CommandsOfTheSamplesReadme_InFourTerminals_ShareTheTasks()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var readme = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "samples/ClusterTutorial/README.md"));
        foreach (var port in new[] { 61000, 62001, 62002 })
        {
            readme = readme.Replace($":{port} ", $":{Ports.Find()} ", StringComparison.Ordinal);
        }

        var commands = readme.Split('\n').Where(static line => line.StartsWith("dotnet run")).ToArray();
        Assert.Equal(4, commands.Length);
        await using var director = SampleProcess.StartCommand(commands[0], folder.Path);
        await using var first = SampleProcess.StartCommand(commands[1], folder.Path);
        await using var second = SampleProcess.StartCommand(commands[2], folder.Path);
        await using var client = SampleProcess.StartCommand(commands[3], folder.Path);

        await director.ExpectAsync("Node worker-a joined", 120);
        await client.ExpectAsync("completed by worker: worker-a", 120);
        await client.ExpectAsync("completed by worker: worker-b", 120);
    }

    [Fact]
    [Tier(Tier.CI)]
    public async Task DirectorTarget_AgainstTheNarratedDirector_ReachesAWorker()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var address = $"127.0.0.1:{Ports.Find()}";
        await using var director = SampleProcess.Start("director", folder.Path, ("DIRECTOR_ADDR", address));
        await using var worker = SampleProcess.Start(
            "worker", folder.Path, ("DIRECTOR_ADDR", address), ("WORKER_ADDR", "127.0.0.1:0"), ("WORKER_LABEL", "a"));
        await director.ExpectAsync("Node a joined");

        // Client.cs has the target director:ADDRESS?role=worker.
        await using var client = SampleProcess.StartCommand(
            $"dotnet run --no-build -e DIRECTOR_ADDR={address} -- --plain --role client", folder.Path);

        await client.ExpectAsync("completed by worker: a", 60);
        Assert.DoesNotContain("Client requesting worker assignment", director.Output);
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
        await late.ExpectAsync("Node early joined");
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
        await director.ExpectAsync("Node a joined");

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
        await director.ExpectAsync("Node leaver joined");
        await worker.ExpectAsync("Worker 'leaver' is running and ready to handle requests");

        worker.Interrupt();

        await director.ExpectAsync("Node leaver left");
        Assert.Equal(0, await worker.ExitAsync());
        Assert.DoesNotContain("Node leaver failed", director.Output);
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Director_WhileACallRuns_PrintsOneConnectionAndZeroAfterwards()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var address = $"127.0.0.1:{Ports.Find()}";
        await using var director = SampleProcess.Start("director", folder.Path, ("DIRECTOR_ADDR", address));
        await using var worker = SampleProcess.Start(
            "worker",
            folder.Path,
            ("DIRECTOR_ADDR", address),
            ("WORKER_ADDR", $"127.0.0.1:{Ports.Find()}"),
            ("WORKER_LABEL", "busy"),
            ("WORK_TIME_MS", "15000"));
        await director.ExpectAsync("busy at 127.0.0.1:");
        Assert.Contains("(0 connections)", director.Output);
        await using (var client = SampleProcess.Start("client", folder.Path, ("DIRECTOR_ADDR", address)))
        {
            await worker.ExpectAsync("[busy] Processing task: task-1");

            // The pool is printed every ten seconds, and the call runs for fifteen.
            await director.ExpectAsync("(1 connections)");
        }

        // The client was killed in the middle of its call.
        var printed = director.LineCount;
        await director.ExpectAsync("(0 connections)", 40, printed);
    }
}
