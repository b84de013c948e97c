namespace RpcNet.Client.Internal;

/// <summary>What an attempt does if its server has no connection that is ready.</summary>
internal enum ConnectionWait
{
    /// <summary>It fails without being sent, because the call has other servers.</summary>
    None,

    /// <summary>It waits for one attempt to connect.</summary>
    Once,

    /// <summary>It waits until there's a connection.</summary>
    UntilReady,
}

/// <summary>The call that an attempt belongs to, as subchannels and connections see it.</summary>
/// <remarks>Members are called from any thread, also shortly after the call has ended. They don't throw.</remarks>
internal interface ICallOwner
{
    ConnectionWait ConnectionWait { get; }

    /// <summary>Whether the call would be sent again if this server refused it.</summary>
    bool SurvivesRefusal { get; }

    /// <summary>Whether the call's channel has been closed.</summary>
    bool IsOrphaned { get; }

    /// <summary>The time since the call began.</summary>
    TimeSpan Age => TimeSpan.Zero;

    /// <summary>See <see cref="RpcCallContext.HeldLimits"/>.</summary>
    long[]? HeldLimits => null;

    /// <summary>Warns if a handler's call waits long for a limit of the client. Dispose the result after the wait.</summary>
    IDisposable? WatchWait(string limit) => null;

    /// <summary>Returns whether the call may run again, and another connection can take it.</summary>
    bool CanMove();
}
