using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace RpcNet.Diagnostics;

/// <summary>
/// Measures one wait of a call, with a span and a duration. Only the process in which the call waits does that, so no
/// time counts twice.
/// </summary>
/// <remarks>Members must not be called concurrently.</remarks>
internal sealed class CallWait
{
    public const string Admitted = "admitted";
    public const string Cancelled = "cancelled";
    public const string DeadlineExceeded = "deadline_exceeded";
    public const string Refused = "refused";

    /// <summary>The server has sent the call back to its client, where it goes on waiting.</summary>
    public const string Returned = "returned";

    private readonly RpcMethod _method;
    private readonly bool _isAtClient;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly Activity? _activity;
    private readonly long _startedAt;
    private long? _pausedAt;
    private bool _isCounted;

    /// <summary>Starts the wait. Without a parent, the call's span must be the current activity.</summary>
    public CallWait(RpcMethod method, bool isAtClient, TimeProvider time, ILogger logger, ActivityContext parent = default)
    {
        _method = method;
        _isAtClient = isAtClient;
        _time = time;
        _logger = logger;
        _activity = RpcTelemetry.StartWait(method, logger, parent);
        _startedAt = time.GetTimestamp();
        SetCounted(true);
    }

    public bool IsPaused => _pausedAt is not null;

    /// <summary>Notes that the call may have started to run. Unless <see cref="Resume"/> follows, its wait ends now.</summary>
    public void Pause()
    {
        _pausedAt = _time.GetTimestamp();
        SetCounted(false);
    }

    public void Resume()
    {
        _pausedAt = null;
        SetCounted(true);
    }

    /// <summary>Must be called exactly once.</summary>
    public void End(string outcome)
    {
        SetCounted(false);
        var duration = _time.GetElapsedTime(_startedAt, _pausedAt ?? _time.GetTimestamp());
        _activity?.SetEndTime(_activity.StartTimeUtc + duration);
        RpcTelemetry.EndWait(_activity, _method, _isAtClient, outcome, duration, _logger);
    }

    /// <summary>At a server, a waiting call already counts as a call in flight.</summary>
    private void SetCounted(bool isCounted)
    {
        if (_isAtClient && _isCounted != isCounted)
        {
            _isCounted = isCounted;
            WaitingCalls.Add(_method, isCounted ? 1 : -1);
        }
    }
}
