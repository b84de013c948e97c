using System.Diagnostics.CodeAnalysis;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>
/// Enforces a call's deadline on the client. Whatever a call waits for, it waits in a scope. Only a response on a lane
/// needs none, because the connection's <see cref="DeadlineMonitor"/> watches those together.
/// </summary>
[SuppressMessage("Usage", "CA2213", Justification = "The sources have no timer to free, and may be cancelled after disposal.")]
internal sealed class DeadlineScope : IDisposable
{
    private readonly CancellationTokenSource _ended = new();
    private readonly CancellationTokenSource? _expired;
    private readonly RpcMethod _method;
    private readonly CallDeadline _deadline;
    private readonly CancellationToken _callerToken;
    private readonly CancellationTokenRegistration _onCancelled;
    private readonly IDisposable? _watch;

    public DeadlineScope(RpcMethod method, CallDeadline deadline, CancellationToken callerToken)
    {
        _method = method;
        _deadline = deadline;
        _callerToken = callerToken;
        _expired = deadline.Exists ? new() : null;
        _onCancelled = EndWith(callerToken);
        _watch = deadline.Watch(static scope => scope.Expire(), this);
    }

    /// <summary>Cancelled by the deadline, by the caller and by <see cref="EndAsync"/>.</summary>
    public CancellationToken Token => _ended.Token;

    /// <summary>
    /// Stops waiting for an operation at the deadline. <see cref="Token"/> isn't enough for a transport, which reports
    /// a cancellation through the thread pool.
    /// </summary>
    public Task Limit(Task operation) => operation.WaitAsync(_expired?.Token ?? default);

    /// <inheritdoc cref="Limit(Task)"/>
    public Task<T> Limit<T>(Task<T> operation) => operation.WaitAsync(_expired?.Token ?? default);

    public void ThrowIfExpired(bool mayHaveExecuted = true)
    {
        if (_deadline.HasPassed)
        {
            throw Faults.DeadlineExceeded(_method, mayHaveExecuted);
        }
    }

    /// <summary>Throws what the caller gets, if it has cancelled the call or the deadline has passed.</summary>
    public void ThrowIfEnded(bool mayHaveExecuted = true)
    {
        _callerToken.ThrowIfCancellationRequested();
        ThrowIfExpired(mayHaveExecuted);
    }

    /// <summary>Returns what the caller gets after <see cref="Token"/> has ended a wait of a call that wasn't sent.</summary>
    public Exception Explain(string wait, RpcFaultException? cause = null) => _callerToken.IsCancellationRequested
        ? new OperationCanceledException(_callerToken)
        : Faults.DeadlineExceeded(_method, mayHaveExecuted: false, wait, cause);

    public CancellationTokenRegistration EndWith(CancellationToken token) =>
        token.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), _ended);

    /// <summary>Cancels <see cref="Token"/>. The waiting code continues on the thread pool.</summary>
    public Task EndAsync() => _ended.CancelAsync();

    public void Dispose()
    {
        _watch?.Dispose();
        _onCancelled.Unregister();
    }

    private void Expire()
    {
        try
        {
            _ended.Cancel();
        }
        catch (AggregateException)
        {
            // A callback of the call's input has failed. The caller gets the fault of the deadline anyway.
        }

        _expired!.Cancel();
    }
}
