using System.Threading.Channels;
using Grpc.Core;

namespace RpcNet.Grpc.Client;

/// <summary>The response stream of a gRPC call. Such a call runs even if nobody reads, so a few messages are read ahead.</summary>
internal sealed class ResponseReader<T>(GrpcCall call) : IAsyncStreamReader<T>
{
    private const int ReadAhead = 8;

    private readonly Channel<T> _messages = Channel.CreateUnbounded<T>(new UnboundedChannelOptions { SingleReader = true, SingleWriter = true });
    private readonly SemaphoreSlim _room = new(ReadAhead);
    private volatile bool _readsToEnd;
    private int _isReading;

    public T Current { get; private set; } = default!;

    /// <summary>Completes when the call has ended. Never fails.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    public void Start<TRequest, TInput>(RpcStreamingMethod<TRequest, TInput, T> method, TRequest request, IAsyncEnumerable<TInput>? input)
    {
        Ended = RunAsync();

        async Task RunAsync()
        {
            await call.StreamAsync(method, request, input, Deliver).ConfigureAwait(false);
            _messages.Writer.Complete();
        }
    }

    /// <summary>Reads on to the status, once the server takes no more requests. It has then sent all, so flow control limits what's left.</summary>
    public void ReadToEnd()
    {
        _readsToEnd = true;
        _room.Release();
    }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _isReading, 1) == 1)
        {
            throw new InvalidOperationException("Can't read the next message because the previous read is still in progress.");
        }

        try
        {
            // As in gRPC, the token of a read cancels the whole call.
            using var registration = cancellationToken.UnsafeRegister(static call => ((GrpcCall)call!).Cancel(), call);
            while (!call.IsCancelled && !cancellationToken.IsCancellationRequested)
            {
                if (_messages.Reader.TryRead(out var message))
                {
                    Current = message;
                    _room.Release();
                    return true;
                }

                // The channel reports its end through the thread pool, which a deadline must not need.
                await Task.WhenAny(_messages.Reader.WaitToReadAsync(CancellationToken.None).AsTask(), Ended).ConfigureAwait(false);
                if (_messages.Reader.Completion.IsCompleted)
                {
                    return call.Failure is { } failure ? throw failure : false;
                }
            }

            await Ended.ConfigureAwait(false);
            throw call.Failure ?? GrpcCall.CreateCancelled();
        }
        finally
        {
            Volatile.Write(ref _isReading, 0);
        }
    }

    private Task Deliver(T message)
    {
        _messages.Writer.TryWrite(message);
        return _readsToEnd ? Task.CompletedTask : _room.WaitAsync(call.Token);
    }
}
