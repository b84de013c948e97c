using RpcNet.Client.Internal;

namespace RpcNet.Cluster.Tests.Client;

/// <summary>A subchannel that is always connected, and notes what is done to it.</summary>
internal class StubSubchannel : ISubchannel
{
    private volatile bool _closed;

    public bool IsClosed => _closed;

    public string? RecallReason { get; private set; }

    public bool IsConnected => true;

    public IEnumerable<ClientConnection> Connections => [];

    public PendingConnection? StartConnecting(bool isUrgent) => null;

    public ValueTask ConnectAsync(ConnectionWait wait, CancellationToken cancellationToken) => default;

    public void Recall(Func<ICallOwner, bool> filter, string? reason) => RecallReason = reason;

    public ValueTask CloseAsync(string? reason)
    {
        _closed = true;
        return default;
    }

    public virtual ValueTask<AttemptResult<TResponse>> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, CallSetup setup, TimeSpan? timeout, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public virtual ValueTask<AttemptResult<TOutput>> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput> input, CallSetup setup, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public virtual IAsyncEnumerable<AttemptResult<TOutput>> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput>? input, CallSetup setup, CancellationToken cancellationToken) =>
        throw new NotSupportedException();
}
