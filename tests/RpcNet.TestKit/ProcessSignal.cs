namespace RpcNet.TestKit;

/// <summary>POSIX signals, with their numbers on Linux.</summary>
public enum ProcessSignal
{
    Hangup = 1,
    Interrupt = 2,
    Quit = 3,
    Kill = 9,
    Terminate = 15,
    Continue = 18,
    Stop = 19,
}
