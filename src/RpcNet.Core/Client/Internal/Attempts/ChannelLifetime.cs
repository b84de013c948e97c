using Microsoft.Extensions.Logging;
using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Closes a channel when it's disposed, or when the garbage collector finds that nothing can use it.</summary>
/// <remarks>
/// Clients, invokers and calls keep this object alive through their <see cref="ChannelContext"/>. Sockets and timers keep
/// connections and resolvers alive, so an idle connection or a resolver must not refer to the context or the channel.
/// </remarks>
internal sealed partial class ChannelLifetime
{
    private static bool s_hasWarned;

    private readonly ChannelContext _context;
    private readonly SubchannelPool _subchannels;
    private readonly RpcTarget _target;
    private readonly ILogger _logger;
    private readonly Action<RpcEndpoint, RpcChannelStateChange> _wakeCalls;

    public ChannelLifetime(ChannelContext context, SubchannelPool subchannels, RpcChannelOptions options, ILogger logger)
    {
        _context = context;
        _subchannels = subchannels;
        _target = options.Target;
        _logger = logger;
        var connectionsChanged = context.ConnectionsChanged;
        _wakeCalls = (_, _) => connectionsChanged.Raise();
        subchannels.StateChanged += _wakeCalls;
    }

    // Closing takes locks and runs loggers, which must not hold up the finalizer thread.
    ~ChannelLifetime() => _ = Task.Run(CloseForgottenAsync);

    private bool OwnsConnections => _target.Subchannels is null;

    /// <param name="reason">The end of a sentence; null when the channel was disposed.</param>
    public ValueTask CloseAsync(string? reason)
    {
        GC.SuppressFinalize(this);
        return CloseCoreAsync(reason);
    }

    private async Task CloseForgottenAsync()
    {
        try
        {
            // A filter can leave an attempt running after its call has ended.
            if (OwnsConnections && _subchannels.HasWaitingCalls())
            {
                GC.ReRegisterForFinalize(this);
                return;
            }

            // A channel without a logger must not use up the only warning.
            if (OwnsConnections && _logger.IsEnabled(LogLevel.Warning) && !Interlocked.Exchange(ref s_hasWarned, true))
            {
                LogForgotten(_logger, _target.Name);
            }

            await CloseCoreAsync("its channel was garbage collected").ConfigureAwait(false);
        }
        catch (Exception e)
        {
            RoutingLog.CloseFailed(_logger, _target.Name, e);
        }
    }

    private async ValueTask CloseCoreAsync(string? reason)
    {
        var endpoints = _context.Selector.Pool;
        if (_context.TryClose(reason))
        {
            _context.ConnectionsChanged.Raise();
            _subchannels.StateChanged -= _wakeCalls;
            endpoints.Release(_context.Selector);
        }

        if (OwnsConnections)
        {
            await _subchannels.CloseAsync(reason).ConfigureAwait(false);
        }
        else
        {
            _subchannels.Recall(static call => call.IsOrphaned, reason);
        }

        if (_target.CreateSelector is null)
        {
            await endpoints.DisposeAsync().ConfigureAwait(false);
        }
    }

    [LoggerMessage(1020, LogLevel.Warning,
        "A channel to {Target} was never disposed, so it stayed open until a garbage collection. "
        + "Reuse one channel for each target, or dispose each channel. This warning appears only once")]
    private static partial void LogForgotten(ILogger logger, string target);
}
