using System.Runtime.InteropServices;

namespace RpcNet.TestKit;

/// <summary>A script's background job ignores SIGINT, and so would every process that its tests start and interrupt.</summary>
internal static class InterruptSignal
{
    private const nint Default = 0;
    private const nint Ignore = 1;

    public static void StopIgnoring()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        // On Linux and macOS, struct sigaction begins with the handler and is smaller than this.
        var action = new nint[64];
        if (GetAction((int)ProcessSignal.Interrupt, 0, action) == 0 && action[0] == Ignore)
        {
            SetHandler((int)ProcessSignal.Interrupt, Default);
        }
    }

    [DllImport("libc", EntryPoint = "sigaction")]
    private static extern int GetAction(int signal, nint replacement, [Out] nint[] action);

    [DllImport("libc", EntryPoint = "signal")]
    private static extern nint SetHandler(int signal, nint handler);
}
