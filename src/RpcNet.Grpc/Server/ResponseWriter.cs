using Grpc.Core;
using RpcNet.Grpc.Calls;

namespace RpcNet.Grpc.Server;

/// <summary>The response stream that a gRPC handler writes.</summary>
internal sealed class ResponseWriter<T>(Handoff<T> messages, GrpcServerCallContext context) : IServerStreamWriter<T>
{
    public WriteOptions? WriteOptions { get; set; }

    public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

    public async Task WriteAsync(T message, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(message);

        // As in gRPC, the token of a write cancels the whole call.
        using var registration = cancellationToken.UnsafeRegister(static context => ((GrpcServerCallContext)context!).Cancel(), context);
        cancellationToken.ThrowIfCancellationRequested();
        await context.BeginMessagesAsync().ConfigureAwait(false);
        if (!await messages.WriteAsync(message).ConfigureAwait(false))
        {
            throw new OperationCanceledException("Can't write the message because the call has ended.", context.CancellationToken);
        }
    }
}
