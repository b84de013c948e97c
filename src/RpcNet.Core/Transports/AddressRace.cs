using System.Net;

namespace RpcNet.Transports;

/// <summary>
/// Tries several addresses of one service, and takes the first connection (RFC 8305). An address starts when the one
/// before it has failed or has had its head start. Use an instance once.
/// </summary>
/// <remarks>
/// An address that has failed is tried again while others are pending, so a silent address can't hide a server that has
/// restarted. The race is lost when each address has failed once.
/// </remarks>
/// <param name="connect">Connects to one address. It must end in a limited time, and when its token is cancelled.</param>
/// <param name="discard">Takes over an attempt that hasn't won, and closes its connection if it gets one.</param>
/// <param name="time">The clock.</param>
internal sealed class AddressRace<T>(
    Func<EndPoint, CancellationToken, Task<T>> connect, Action<Task<T>> discard, TimeProvider time)
    where T : class
{
    private readonly Dictionary<Task<T>, EndPoint> _running = [];
    private readonly Dictionary<EndPoint, Exception> _failures = [];

    /// <summary>How long an address is tried before the next one starts.</summary>
    public required TimeSpan HeadStart { get; init; }

    /// <summary>Returns the pause before an address that has failed is tried again.</summary>
    public required Func<TimeSpan> NextRetryDelay { get; init; }

    /// <summary>The last failure of each address.</summary>
    public IReadOnlyDictionary<EndPoint, Exception> Failures => _failures;

    private bool HasPendingAddress => _running.Values.Any(address => !_failures.ContainsKey(address));

    /// <returns>The connection; null if all addresses have failed or the token is cancelled.</returns>
    public async Task<T?> RunAsync(IEnumerable<EndPoint> addresses, CancellationToken cancellationToken)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waiting = new Queue<EndPoint>(addresses);
        Task<T>? winner = null;
        while (winner is null && (waiting.Count > 0 || HasPendingAddress))
        {
            if (waiting.TryDequeue(out var next))
            {
                _running[connect(next, decided.Token)] = next;
            }

            Task any = Task.WhenAny(_running.Keys);
            await any.WaitAsync(waiting.Count > 0 ? HeadStart : Timeout.InfiniteTimeSpan, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            winner = _running.Keys.FirstOrDefault(static attempt => attempt.IsCompletedSuccessfully);
            await RetryFailedAsync(decided.Token).ConfigureAwait(false);
            if (cancellationToken.IsCancellationRequested)
            {
                break;
            }
        }

        await decided.CancelAsync().ConfigureAwait(false);
        foreach (var loser in _running.Keys.Where(attempt => attempt != winner))
        {
            discard(loser);
        }

        return winner?.Result;
    }

    private async Task RetryFailedAsync(CancellationToken cancellationToken)
    {
        foreach (var (failed, address) in _running.Where(static r => r.Key.IsFaulted || r.Key.IsCanceled).ToList())
        {
            try
            {
                await failed.ConfigureAwait(false);
            }
            catch (Exception e)
            {
                _failures[address] = e;
            }

            _running.Remove(failed);
            _running[RetryAsync(address, cancellationToken)] = address;
        }
    }

    private async Task<T> RetryAsync(EndPoint address, CancellationToken cancellationToken)
    {
        await Task.Delay(NextRetryDelay(), time, cancellationToken).ConfigureAwait(false);
        return await connect(address, cancellationToken).ConfigureAwait(false);
    }
}
