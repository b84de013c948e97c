using RpcNet.Memory;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>Takes the calls that another server of the same host has received, such as its web server. They count as the host's own.</summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class LocalDoor(Dispatcher dispatcher, ServerGate server, MemoryGate memory)
{
    private readonly RunningCalls _running = new();
    private readonly DispatchQueue _turns = new(dispatcher.Time);
    private readonly CancellationTokenSource _drainTimedOut = new();

    /// <summary>Runs a call and lets it send its response. Returns the fault to send instead.</summary>
    public async ValueTask<RpcFaultException?> RunAsync(LocalCall call)
    {
        _running.Start();
        try
        {
            var refusal = server is { DrainReason: { } reason, DrainsOwnHost: true }
                ? ServerGate.CreateClosedFault(reason)
                : call.TryBegin(dispatcher, server, memory, _drainTimedOut.Token);
            if (refusal is not null)
            {
                dispatcher.CountRefusal(call.Method, call, refusal);
                return refusal;
            }

            try
            {
                // Calls that lack a thread then wait here, where overload control sees them, and not in the web server.
                await _turns;
                return await dispatcher.DispatchAsync(call).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                return dispatcher.ToFault(call, e);
            }
            finally
            {
                call.End();
            }
        }
        finally
        {
            _running.End();
        }
    }

    /// <summary>Waits for the running calls, and cancels them with the token. Returns whether they ended before.</summary>
    public async Task<bool> DrainAsync(CancellationToken cancellationToken)
    {
        var idle = _running.WaitUntilIdleAsync(cancellationToken);
        await idle.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (idle.IsCanceled)
        {
            await _drainTimedOut.CancelAsync().ConfigureAwait(false);
        }

        return !idle.IsCanceled;
    }
}
