using Grpc.Core;
using RpcNet.Framing;
using RpcNet.Grpc.Calls;

namespace RpcNet.Grpc.Client;

/// <summary>One call as gRPC code sees it: its headers, status and trailers, and faults as <see cref="RpcException"/>.</summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed class GrpcCall
{
    // It has no timer and no link, so it needn't be disposed, and a late cancellation is harmless.
    private readonly CancellationTokenSource _cancellation = new();
    private readonly RpcInvoker _channel;
    private readonly RpcCallOptions _options;
    private readonly CallAuthentication? _authentication;
    private readonly CancellationTokenRegistration _registration;
    private readonly CancellationToken _callerToken;
    private TaskCompletionSource<Metadata>? _headersTask;
    private RpcMetadata? _headers;
    private RpcMetadata? _trailers;
    private volatile bool _hasEnded;

    public GrpcCall(RpcInvoker channel, RpcCallOptions options, CallAuthentication? authentication, CancellationToken cancellationToken)
    {
        _options = AdaptedCalls.Observe(options, SetHeaders, trailers => _trailers = trailers);
        (_channel, _authentication, _callerToken) = (channel, authentication, cancellationToken);
        _registration = cancellationToken.UnsafeRegister(static call => ((GrpcCall)call!).Cancel(), this);
    }

    /// <summary>Cancelled by the caller's token, and when the call is disposed before its end.</summary>
    public CancellationToken Token => _cancellation.Token;

    public bool IsCancelled => _cancellation.IsCancellationRequested || _callerToken.IsCancellationRequested;

    /// <summary>Whether the server has sent headers, even empty ones.</summary>
    public bool HasHeaders => _headers is not null && _headers != NoHeaders;

    /// <summary>Whether the server has said at the end of a forwarded call that no cache may store the answer.</summary>
    public bool IsPrivate => SharedAnswers.IsMarkedPrivate(_trailers);

    /// <summary>Null while the call runs, and if it has succeeded.</summary>
    public RpcException? Failure { get; private set; }

    /// <summary>Stands for the headers of a server that has answered without any.</summary>
    private static RpcMetadata NoHeaders { get; } = [];

    /// <exception cref="InvalidOperationException">The deadline isn't in UTC.</exception>
    public static TimeSpan? ToTimeout(DateTime? deadline, TimeProvider time) =>
        deadline is not { } end || end == DateTime.MaxValue ? null
        : end.Kind != DateTimeKind.Utc && end != DateTime.MinValue ? throw new InvalidOperationException("Deadline must have a kind DateTimeKind.Utc or be equal to DateTime.MaxValue or DateTime.MinValue.")
        : NotNegative(end - time.GetUtcNow().UtcDateTime);

    /// <summary>A timeout of −1 ms would mean that there's none.</summary>
    public static TimeSpan? NotNegative(TimeSpan? timeout) => timeout < TimeSpan.Zero ? TimeSpan.Zero : timeout;

    public static RpcException CreateCancelled(Exception? cause = null) => new(new Status(StatusCode.Cancelled, "Call canceled by the client.", cause));

    public async Task<TResponse> UnaryAsync<TRequest, TResponse>(RpcUnaryMethod<TRequest, TResponse> method, TRequest request)
    {
        try
        {
            var response = await _channel.InvokeUnaryAsync(method, request, await GetOptionsAsync(method).ConfigureAwait(false), Token).ConfigureAwait(false);
            End(error: null);
            return response;
        }
        catch (Exception e)
        {
            throw End(e)!;
        }
    }

    public async Task<TResponse> ClientStreamingAsync<TRequest, TResponse>(RpcStreamingMethod<RpcEmpty, TRequest, TResponse> method, IAsyncEnumerable<TRequest> input)
    {
        try
        {
            var options = await GetOptionsAsync(method).ConfigureAwait(false);
            var response = await _channel.InvokeClientStreamingAsync(method, default, input, options, Token).ConfigureAwait(false);
            End(error: null);
            return response;
        }
        catch (Exception e)
        {
            throw End(e)!;
        }
    }

    /// <summary>Runs a call whose response is a stream, until it has ended. Never fails: see <see cref="Failure"/>.</summary>
    /// <param name="method">The method.</param>
    /// <param name="request">The request.</param>
    /// <param name="input">The request stream; null without one.</param>
    /// <param name="deliver">Takes a message, and completes when there's room for the next.</param>
    public async Task StreamAsync<TRequest, TInput, TResponse>(
        RpcStreamingMethod<TRequest, TInput, TResponse> method, TRequest request, IAsyncEnumerable<TInput>? input, Func<TResponse, Task> deliver)
    {
        try
        {
            var options = await GetOptionsAsync(method).ConfigureAwait(false);
            await foreach (var message in _channel.InvokeStreaming(method, request, input, options, Token).ConfigureAwait(false))
            {
                SetHeaders(NoHeaders);
                await deliver(message).ConfigureAwait(false);
            }

            End(error: null);
        }
        catch (Exception e)
        {
            End(e);
        }
    }

    /// <summary>After a retry, these are the first headers that any attempt has brought.</summary>
    public Task<Metadata> GetHeadersAsync()
    {
        var source = LazyInitializer.EnsureInitialized(ref _headersTask, static () => new(TaskCreationOptions.RunContinuationsAsynchronously));
        PublishHeaders();
        return source.Task;
    }

    /// <exception cref="InvalidOperationException">The call hasn't ended.</exception>
    public Status GetStatus() =>
        _hasEnded ? Failure?.Status ?? Status.DefaultSuccess : throw new InvalidOperationException("Unable to get the status because the call is not complete.");

    /// <exception cref="InvalidOperationException">The call hasn't ended.</exception>
    public Metadata GetTrailers() =>
        _hasEnded ? Failure?.Trailers ?? _trailers.ToGrpc() : throw new InvalidOperationException("Can't get the call trailers because the call has not completed successfully.");

    public void Cancel()
    {
        if (!_hasEnded)
        {
            _cancellation.Cancel();
        }
    }

    private ValueTask<RpcCallOptions> GetOptionsAsync(RpcMethod method) =>
        _authentication is null ? new(_options) : new(_authentication.ApplyAsync(method, _options, Token));

    private void SetHeaders(RpcMetadata headers)
    {
        if (_headers is null && Interlocked.CompareExchange(ref _headers, headers, null) is null)
        {
            PublishHeaders();
        }
    }

    private void PublishHeaders()
    {
        if (Volatile.Read(ref _headersTask) is not { Task.IsCompleted: false } source)
        {
            return;
        }

        if (Volatile.Read(ref _headers) is { } headers)
        {
            source.TrySetResult(headers.ToGrpc());
        }
        else if (_hasEnded && Failure is { } failure && source.TrySetException(failure))
        {
            // The response has the same exception.
            _ = source.Task.Exception;
        }
    }

    private RpcException? End(Exception? error)
    {
        _registration.Unregister();
        Failure = error switch
        {
            null => null,
            RpcException own => own,

            // A gRPC server sends the detail of an exception that escapes from a handler. As in grpc-dotnet, only DebugException has the rest.
            RpcFaultException fault =>
                new RpcException(new Status((StatusCode)fault.Status, PublicFaults.Describe(fault), fault), fault.Trailers.ToGrpc()),
            OperationCanceledException when IsCancelled => CreateCancelled(error),
            _ => new RpcException(new Status(StatusCode.Internal, $"Error starting gRPC call. {error.GetType().Name}: {error.Message}", error)),
        };
        _hasEnded = true;
        if (error is null || Faults.IsAnswer(error))
        {
            SetHeaders(NoHeaders);
        }
        else
        {
            Interlocked.MemoryBarrier();
            PublishHeaders();
        }

        return Failure;
    }
}
