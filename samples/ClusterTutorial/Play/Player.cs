using System.Runtime.InteropServices;
using System.Text;

namespace ClusterTutorial.Play;

/// <summary>Plays the tutorial with real processes, and checks every event of its story.</summary>
internal static class Player
{
    /// <returns>The exit code: 0, 1 for a failure, 2 for a wrong argument, or 130 after Ctrl+C.</returns>
    public static async Task<int> RunAsync(string[] arguments)
    {
        Console.OutputEncoding = Encoding.UTF8;
        if (PlayOptions.Parse(arguments) is not { } options)
        {
            var asks = arguments.Intersect(["--help", "-h"]).Any();
            (asks ? Console.Out : Console.Error).WriteLine(PlayOptions.Help);
            return asks ? 0 : 2;
        }

        using var interrupted = new CancellationTokenSource();
        using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
        using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
        try
        {
            if (options is { Keeps: true, Builds: true })
            {
                Story.Say("Building src/RpcNet.Cli");
                await Stage.BuildToolAsync(interrupted.Token);
            }

            await using var stage = new Stage();
            return await new Story(stage, options, interrupted.Token).PlayAsync() ? 0 : 1;
        }
        catch (Exception e) when (e is OperationCanceledException or PlayException && interrupted.IsCancellationRequested)
        {
            return 130;
        }
        catch (PlayException e)
        {
            Story.Say(e.Message);
            return 1;
        }

        void Interrupt(PosixSignalContext signal)
        {
            signal.Cancel = true;
            interrupted.Cancel();
        }
    }
}
