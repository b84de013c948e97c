using System.Diagnostics;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.Server.Internal;

/// <summary>
/// The span of an incoming call. A request that gets a ticket leaves none, so one that may get a ticket is <em>pending</em> at first:
/// an activity that isn't recorded gives its logs the trace and the baggage.
/// </summary>
/// <remarks>A mutable struct that belongs to its call. Don't copy it.</remarks>
internal struct ServerSpan
{
    private Activity? _activity;
    private DateTimeOffset? _pendingSince;

    public readonly Activity? Activity => _activity;

    /// <summary>The parent for the span of a wait; the default value stands for the current activity.</summary>
    public readonly ActivityContext FindParentOfWait(IncomingCall call) =>
        _pendingSince is not null && ActivityContext.TryParse(call.Trace.Parent, call.Trace.State, isRemote: true, out var caller)
            ? caller
            : default;

    public void Begin(IncomingCall call, ILogger logger)
    {
        if (call.SlotTerms.Mode is not null && RpcTelemetry.HasTracing)
        {
            _pendingSince = TimeProvider.System.GetUtcNow();
        }

        _activity = RpcTelemetry.StartServer(call.Method.Descriptor, call.RemoteEndPoint, call.Trace, logger, isSpan: _pendingSince is null);
    }

    /// <summary>Starts a pending span, as of the call's arrival, because the call runs or is refused.</summary>
    public void Confirm(IncomingCall call, ILogger logger)
    {
        if (_pendingSince is { } since)
        {
            Discard();
            _activity = RpcTelemetry.StartServer(call.Method.Descriptor, call.RemoteEndPoint, call.Trace, logger, isSpan: true, since);
        }
    }

    public void Discard()
    {
        _activity?.Stop();
        this = default;
    }

    /// <summary>Returns the activity, which the caller ends. It's the current one, so that measurements can refer to it.</summary>
    public Activity? Take()
    {
        var activity = _activity;
        this = default;
        if (activity is { IsStopped: false } && Activity.Current != activity)
        {
            Activity.Current = activity;
        }

        return activity;
    }
}
