using System.Diagnostics;

namespace ClusterTutorial.Play;

/// <summary>The events of the tutorial, in their order.</summary>
internal sealed class Story(Stage stage, PlayOptions options, CancellationToken cancellationToken)
{
    private const string CompletedBy = "completed by worker: ";
    private const string Processing = "Processing task: ";
    private const string Victim = "worker-a";
    private const string Survivor = "worker-b";
    private const string DashboardAddress = "http://127.0.0.1:";

    private static readonly TimeSpan ResumeLimit = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan DetectLimit = TimeSpan.FromSeconds(8);

    private readonly Dictionary<string, Actor> _actors = [];
    private int _seen;

    private static long Now => Stopwatch.GetTimestamp();

    public static void Say(string text) => Console.WriteLine($"=== {text}");

    /// <returns>Whether it ran as told.</returns>
    /// <exception cref="PlayException">An event is missing.</exception>
    public async Task<bool> PlayAsync()
    {
        var began = Now;
        var protocols = await StartAsync();
        var (resumed, detected) = await KillAsync();
        var rejoined = await RestartAsync();
        await StopAsync();
        var tally = await CountAsync();

        Say("Summary");
        Console.WriteLine($"""
            protocol                     {protocols}
            expected events seen         {_seen}, missing 0
            client works again after     {resumed.TotalSeconds:0.000} s
            director reports failure     {detected.TotalSeconds:0.000} s after the kill
            restarted worker rejoined    {rejoined.TotalSeconds:0.000} s after its start
            tasks issued / done          {tally.Issued} / {tally.Done}
            tasks lost / done twice      {tally.Lost} / {tally.DoneTwice}
            tasks sent again             {tally.SentAgain} (interrupted by a failure, same id)
            duration                     {Stopwatch.GetElapsedTime(began).TotalSeconds:0.000} s
            """);
        var failure = !tally.IsExact ? "not every task was done exactly once"
            : options.IsTimed && resumed > ResumeLimit ? $"the client took longer than {ResumeLimit.TotalSeconds} s"
            : options.IsTimed && detected > DetectLimit ? $"the director took longer than {DetectLimit.TotalSeconds} s"
            : null;
        Console.WriteLine(failure is null ? "The tutorial ran as told." : $"FAILED: {failure}");
        if (failure is null && options.Keeps)
        {
            await KeepAsync();
        }

        return failure is null;
    }

    /// <returns>The protocols of the client's connections.</returns>
    private async Task<string> StartAsync()
    {
        Say("Starting the director, two workers and a client");
        Start("director", "director");
        await ExpectAsync("director", $"Director ready - listening on {stage.Addresses["director"]}");
        Start(Victim, "worker");
        Start(Survivor, "worker");
        foreach (var worker in (string[])[Victim, Survivor])
        {
            await ExpectAsync(worker, $"Worker '{worker}' is running and ready to handle requests");
            await ExpectAsync("director", $"{worker} at {stage.Addresses[worker]}");
        }

        await ExpectAsync("director", "Worker pool status: 2 workers available");
        if (options.Keeps)
        {
            _actors["dashboard"] = stage.StartDashboard();
            var line = await ExpectAsync("dashboard", DashboardAddress);
            Say($"Open the dashboard to see what happens: {DashboardAddress}{line.After(DashboardAddress)}");
        }

        Start("client", "client");
        await ExpectAsync("client", CompletedBy + Victim);
        await ExpectAsync("client", CompletedBy + Survivor);
        _actors["client"].AskForProtocols();
        return (await ExpectAsync("client", RemoteControl.ConnectionsUse)).After(RemoteControl.ConnectionsUse);
    }

    private async Task<(TimeSpan Resumed, TimeSpan Detected)> KillAsync()
    {
        Say($"Scenario 1: killing {Victim} while it processes a task");
        var task = (await ExpectAsync(Victim, Processing, Now)).After(Processing);
        var killed = Now;
        _actors[Victim].Kill();
        await ExpectAsync("client", $"Task {task} {CompletedBy}");
        var resumed = await ExpectAsync("client", CompletedBy + Survivor, killed);
        var detected = await ExpectAsync("director", $"Node {Victim} failed", killed);
        await ExpectAsync("director", "Worker pool status: 1 workers available", killed);
        return (Stopwatch.GetElapsedTime(killed, resumed.Timestamp), Stopwatch.GetElapsedTime(killed, detected.Timestamp));
    }

    private async Task<TimeSpan> RestartAsync()
    {
        Say($"Scenario 2: restarting {Victim}");
        var restarted = Now;
        Start(Victim, "worker");
        await ExpectAsync(Victim, $"Worker '{Victim}' is running and ready to handle requests");
        var joined = await ExpectAsync("director", $"Node {Victim} joined", restarted);
        await ExpectAsync("director", "Worker pool status: 2 workers available", restarted);
        return Stopwatch.GetElapsedTime(restarted, joined.Timestamp);
    }

    private async Task StopAsync()
    {
        Say($"Stopping {Survivor} as Ctrl+C does: it leaves, and {Victim} gets all tasks");
        var stopped = Now;
        _actors[Survivor].AskToStop();
        await ExpectAsync("director", $"Node {Survivor} left", stopped);
        await ExpectAsync("client", CompletedBy + Victim, stopped);
    }

    private async Task<Tally> CountAsync()
    {
        // The client sends one task at a time, so none is in flight right after one is done.
        var last = await ExpectAsync("client", CompletedBy + Victim, Now);
        if (!options.Keeps)
        {
            await _actors["client"].StopAsync();
        }

        return Tally.Of(stage.Lines.Where(l => l.Timestamp <= last.Timestamp));
    }

    private async Task KeepAsync()
    {
        await _actors[Survivor].StopAsync();
        Start(Survivor, "worker");
        stage.Silence();
        Say("The cluster goes on until Ctrl+C. Drain a worker in the dashboard, and watch where the calls go:");

        // The last address works, whether the first one was used or not.
        var line = _actors["dashboard"].Lines.Last(static l => l.Text.Contains(DashboardAddress, StringComparison.Ordinal));
        Console.WriteLine(DashboardAddress + line.After(DashboardAddress));
        await _actors["director"].Ended.WaitAsync(cancellationToken);
    }

    private void Start(string name, string role) => _actors[name] = stage.Start(name, role);

    private async Task<Line> ExpectAsync(string name, string text, long since = 0)
    {
        var line = await _actors[name].WaitForAsync(text, since, cancellationToken);
        _seen++;
        return line;
    }
}
