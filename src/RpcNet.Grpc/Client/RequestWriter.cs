using Grpc.Core;
using RpcNet.Grpc.Calls;

namespace RpcNet.Grpc.Client;

/// <summary>The request stream of a gRPC call.</summary>
internal sealed class RequestWriter<T> : IClientStreamWriter<T>
{
    private readonly GrpcCall _call;
    private readonly Handoff<T> _messages;
    private readonly Task _ended;
    private readonly Action? _onRefused;

    /// <param name="call">The call.</param>
    /// <param name="messages">What the call sends.</param>
    /// <param name="ended">Completes when the call has ended.</param>
    /// <param name="onRefused">Lets the call come to its end, after it has stopped taking messages.</param>
    public RequestWriter(GrpcCall call, Handoff<T> messages, Task ended, Action? onRefused)
    {
        (_call, _messages, _onRefused) = (call, messages, onRefused);
        _ended = CloseAfterAsync(ended);
    }

    public WriteOptions? WriteOptions { get; set; }

    public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

    public async Task WriteAsync(T message, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(message);

        // As in gRPC, the token of a write cancels the whole call.
        using var registration = cancellationToken.UnsafeRegister(static call => ((GrpcCall)call!).Cancel(), _call);
        var write = _messages.WriteAsync(message).AsTask();

        // A write reports its end through the thread pool, which a deadline must not need.
        await (write.IsCompleted ? Task.CompletedTask : Task.WhenAny(write, _ended)).ConfigureAwait(false);
        var hasFailed = !write.IsCompleted && _call.Failure is not null;
        if (hasFailed || !await write.ConfigureAwait(false))
        {
            _onRefused?.Invoke();
            await _ended.ConfigureAwait(false);
            throw _call.Failure ?? new RpcException(new Status(StatusCode.OK, "The server has ended the call, and reads no more messages."));
        }
    }

    public Task CompleteAsync()
    {
        // Code that was waiting with the call's token may get here before the call knows that it's cancelled.
        if (!_call.IsCancelled)
        {
            _messages.Complete();
        }

        return Task.CompletedTask;
    }

    /// <summary>A call that fails early never starts to read its messages.</summary>
    private async Task CloseAfterAsync(Task ended)
    {
        // A task continues only one await without the thread pool. WhenAny leaves that to the caller.
        await Task.WhenAny(ended).ConfigureAwait(false);
        await ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _messages.Close();
    }
}
