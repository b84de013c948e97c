using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Client.Internal;

/// <summary>Reports a connection's changes of state in order and one at a time, whichever threads they come from.</summary>
internal sealed partial class StateChanges(Action<RpcChannelStateChange> handler, EndPoint server, ILogger logger)
{
    private readonly ConcurrentQueue<RpcChannelStateChange> _changes = new();
    private bool _isRaising;

    /// <summary>Notes a change. Call it under the lock that guards the state, and <see cref="Raise"/> after leaving it.</summary>
    public void Add(RpcChannelState state, string? reason) => _changes.Enqueue(new(state, reason));

    public void Raise()
    {
        while (!_changes.IsEmpty && !Interlocked.Exchange(ref _isRaising, true))
        {
            try
            {
                if (_changes.TryDequeue(out var change))
                {
                    handler(change);
                }
            }
            catch (Exception e)
            {
                LogStateHandlerFailed(logger, server.ToString()!, e);
            }
            finally
            {
                Interlocked.Exchange(ref _isRaising, false);
            }
        }
    }

    [LoggerMessage(1005, LogLevel.Error, "A handler of StateChanged failed for the channel to {EndPoint}")]
    private static partial void LogStateHandlerFailed(ILogger logger, string endPoint, Exception exception);
}
