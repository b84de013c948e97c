using System.Runtime.CompilerServices;

namespace RpcNet.Server.Internal;

/// <summary>Ends a call when the caller's credentials expire.</summary>
internal sealed class CallExpiration : IDisposable
{
    /// <summary>Timers have a limited range, and don't notice when the clock is set.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly DateTimeOffset _expires;
    private readonly ITimer _timer;
    private IncomingCall? _call;
    private volatile bool _hasExpired;

    public CallExpiration(IncomingCall call, DateTimeOffset expires, TimeProvider time)
    {
        _call = call;
        _time = time;
        _expires = expires;
        _timer = _time.CreateTimer(static self => ((CallExpiration)self!).Check(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Check();
    }

    public bool HasExpired => _hasExpired;

    public static RpcFaultException CreateFault() =>
        new(RpcStatusCode.Unauthenticated, "The caller's credentials expired during the call. Call again with new ones.");

    /// <summary>Passes no message on after the expiration, even if the handler ignores its cancellation token.</summary>
    public async IAsyncEnumerable<T> Guard<T>(IAsyncEnumerable<T> items, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var item in items.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            yield return _hasExpired ? throw CreateFault() : item;
        }
    }

    /// <summary>After this, the call isn't touched, so it can go back to its pool.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _call = null;
            _timer.Dispose();
        }
    }

    private void Check()
    {
        lock (_gate)
        {
            if (_call is null)
            {
                return;
            }

            var remaining = _expires - _time.GetUtcNow();
            if (remaining > TimeSpan.Zero)
            {
                _timer.Change(remaining < LongestWait ? TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds)) : LongestWait, Timeout.InfiniteTimeSpan);
                return;
            }

            _hasExpired = true;
            _call.RequestCancel();
        }
    }
}
