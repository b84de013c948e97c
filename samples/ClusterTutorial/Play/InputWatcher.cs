using Microsoft.Extensions.Hosting;

namespace ClusterTutorial.Play;

/// <summary>
/// Stops the host as Ctrl+C does, when standard input ends. That works on every system, unlike signals, and leaves no process behind if the
/// player is killed.
/// </summary>
internal static class InputWatcher
{
    /// <summary>The environment variable by which the player asks for it.</summary>
    public const string Variable = "TUTORIAL_IS_PLAYED";

    public static bool IsWanted => Environment.GetEnvironmentVariable(Variable) == "true";

    public static void Start(IHostApplicationLifetime lifetime) => new Thread(() =>
    {
        Console.OpenStandardInput().CopyTo(Stream.Null);
        lifetime.StopApplication();
    })
    { IsBackground = true }.Start();
}
