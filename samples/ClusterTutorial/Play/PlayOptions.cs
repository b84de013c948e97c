namespace ClusterTutorial.Play;

/// <summary>How to play the tutorial.</summary>
/// <param name="Keeps">Whether to show the dashboard, and to leave the cluster running at the end.</param>
/// <param name="Builds">Whether to build the tool that serves the dashboard.</param>
/// <param name="IsTimed">Whether a slow failover is a failure.</param>
internal sealed record PlayOptions(bool Keeps, bool Builds, bool IsTimed)
{
    public const string Flag = "--play";

    public const string Help = """
        usage: dotnet run --project samples/ClusterTutorial -- --play [--keep] [--no-build] [--timed]

        Starts a director, two workers and a client, kills a busy worker, watches the client go on with the other one,
        restarts the dead worker, stops the other one gracefully, and sees the restarted one used again. Exits 0 only if
        every expected event was seen and every task was done exactly once.

          --keep       show the cluster in a browser too, and leave it running at the end, until Ctrl+C
          --no-build   use the rpcnet tool that was built last
          --timed      also fail if the client needs more than 3 s to go on, or the director 8 s to report the failure

        DIRECTOR_PORT, WORKER_A_PORT and WORKER_B_PORT change the ports (61000, 62001, 62002, or others if these are taken).
        """;

    /// <returns>Null if an argument is unknown.</returns>
    public static PlayOptions? Parse(string[] arguments) => arguments.Except([Flag, "--keep", "--no-build", "--timed"]).Any()
        ? null
        : new(arguments.Contains("--keep"), !arguments.Contains("--no-build"), arguments.Contains("--timed"));
}
