using System.Diagnostics;

namespace ClusterTutorial.Play;

/// <summary>The events of the tutorial, in their order.</summary>
internal sealed class Story(Stage stage, PlayOptions options, CancellationToken cancellationToken)
{
    private const string CompletedBy = "completed by worker: ";
    private const string ConnectionsUse = "Connections use ";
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
        var victim = await StartAsync();
        var other = victim == "worker-a" ? "worker-b" : "worker-a";
        var (resumed, detected) = await KillAsync(victim, other);
        var rejoined = await RestartAsync(victim);
        await StopAsync(other, victim);
        var tally = await CountAsync(victim);

        Say("Summary");
        Console.WriteLine($"""
            protocol                     {string.Join(" | ", FindProtocols())}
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
            await KeepAsync(other);
        }

        return failure is null;
    }

    /// <returns>The worker that the client uses.</returns>
    private async Task<string> StartAsync()
    {
        Say("Starting the director, two workers and a client");
        Start("director", "director");
        await ExpectAsync("director", $"Director ready - listening on {stage.Addresses["director"]}");
        Start("worker-a", "worker");
        Start("worker-b", "worker");
        foreach (var worker in (string[])["worker-a", "worker-b"])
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
        await ExpectAsync("client", "Connected to director");
        await ExpectAsync("client", "Director assigned worker at 127.0.0.1:");
        await ExpectAsync("client", "Direct connection established");
        return (await ExpectAsync("client", $"Task task-2 {CompletedBy}")).After(CompletedBy);
    }

    private async Task<(TimeSpan Resumed, TimeSpan Detected)> KillAsync(string victim, string other)
    {
        Say($"Scenario 1: killing {victim} while it processes a task");
        await ExpectAsync(victim, "Processing task: ", Now);
        var killed = Now;
        _actors[victim].Kill();
        await ExpectAsync("client", "Worker failed", killed);
        await ExpectAsync("client", $"Director assigned worker at {stage.Addresses[other]}", killed);
        var resumed = await ExpectAsync("client", CompletedBy + other, killed);
        var detected = await ExpectAsync("director", $"Node {victim} failed", killed);
        await ExpectAsync("director", "Worker pool status: 1 workers available", killed);
        return (Stopwatch.GetElapsedTime(killed, resumed.Timestamp), Stopwatch.GetElapsedTime(killed, detected.Timestamp));
    }

    private async Task<TimeSpan> RestartAsync(string victim)
    {
        Say($"Scenario 2: restarting {victim}");
        var restarted = Now;
        Start(victim, "worker");
        await ExpectAsync(victim, $"Worker '{victim}' is running and ready to handle requests");
        var joined = await ExpectAsync("director", $"Node {victim} joined", restarted);
        await ExpectAsync("director", "Worker pool status: 2 workers available", restarted);
        return Stopwatch.GetElapsedTime(restarted, joined.Timestamp);
    }

    private async Task StopAsync(string other, string victim)
    {
        Say($"Stopping {other} as Ctrl+C does: it leaves, and {victim} is used again");
        var stopped = Now;
        _actors[other].AskToStop();
        await ExpectAsync("director", $"Node {other} left", stopped);
        await ExpectAsync("client", $"Director assigned worker at {stage.Addresses[victim]}", stopped);
        await ExpectAsync("client", CompletedBy + victim, stopped);
    }

    private async Task<Tally> CountAsync(string worker)
    {
        // The client sends one task at a time, so none is in flight right after one is done.
        var last = await ExpectAsync("client", CompletedBy + worker, Now);
        if (!options.Keeps)
        {
            await _actors["client"].StopAsync();
        }

        return Tally.Of(_actors["client"].Lines.Where(l => l.Timestamp <= last.Timestamp));
    }

    private IEnumerable<string> FindProtocols() => _actors["client"].Lines
        .Where(static l => l.Text.Contains(ConnectionsUse, StringComparison.Ordinal))
        .SelectMany(static l => l.After(ConnectionsUse).Split(" | "))
        .Distinct();

    private async Task KeepAsync(string stopped)
    {
        await _actors[stopped].StopAsync();
        Start(stopped, "worker");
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
