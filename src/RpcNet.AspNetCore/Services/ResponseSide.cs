using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.OutputCaching;
using RpcNet.AspNetCore.Problems;
using RpcNet.Framing;
using RpcNet.JsonForms;
using RpcNet.Serialization;
using ProblemDetails = Microsoft.AspNetCore.Mvc.ProblemDetails;

namespace RpcNet.AspNetCore.Services;

/// <summary>Turns the outcome of a call into an HTTP response. A stream begins with its first item, so that an earlier fault has its status code.</summary>
internal sealed class ResponseSide(HttpContext http, HttpMethodModel model, RequestLimits limits, RequestMemory memory, TimeProvider time)
    : IDisposable
{
    private const int FlushThreshold = 32 * 1024;

    /// <summary>Proxies close quiet connections, and a caller that has gone is only noticed by writing.</summary>
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromSeconds(5);

    private readonly UnsentBytes _unsent = new(http, memory);

    /// <summary>The source of a stream keeps its last item alive. A channel counts that itself.</summary>
    private long _itemBytes;

    public bool IsForwarded { get; set; }

    /// <inheritdoc cref="HttpExchange.Download"/>
    public Download? Download { get; init; }

    /// <inheritdoc cref="HttpExchange.EventIds"/>
    public EventIds? EventIds { get; init; }

    /// <summary>Called before a stream begins, to add the metadata that the handler has set so far.</summary>
    public Action? OnBeginning { get; set; }

    /// <summary>Whether a stream has begun, so that the status and the headers are final.</summary>
    public bool HasBegun { get; private set; }

    private OutputCacheContext? Cache => http.Features.Get<IOutputCacheFeature>()?.Context;

    /// <summary>Adds metadata or trailers as headers, unless the response has begun.</summary>
    public void AddHeaders(RpcMetadata? metadata)
    {
        if (SharedAnswers.IsMarkedPrivate(metadata))
        {
            KeepOutOfCache();
        }

        if (metadata is null || HasBegun)
        {
            return;
        }

        foreach (var (key, value) in metadata.Where(static e => !OutsideHeaders.IsReserved(e.Key)))
        {
            http.Response.Headers.Append(key, FileHeaders.ToHeaderValue(key, value.ToString()));
        }
    }

    /// <summary>The output cache answers before the service can authorize, and takes each status 200 for a success.</summary>
    public void KeepOutOfCache() => Cache?.AllowCacheStorage = false;

    /// <summary>Keeps the response out of the output cache if the request may identify its caller.</summary>
    /// <param name="metadata">What the service gets of the request's headers.</param>
    /// <param name="passesUser">Whether the service gets the user that this application has authenticated.</param>
    public void LimitCaching(RpcMetadata metadata, bool passesUser)
    {
        if (Cache is not { } cache)
        {
            return;
        }

        var hasUser = http.User.Identities.Any(static i => i.IsAuthenticated);
        var isPublic = model.IsPublic && !(hasUser && passesUser);
        if (model.IsGuarded || !SharedAnswers.MayStore(metadata, cache.CacheVaryByRules.HeaderNames, hasUser, isPublic))
        {
            KeepOutOfCache();
        }
    }

    /// <exception cref="RpcSerializationException">The result has no JSON.</exception>
    /// <exception cref="RpcFaultException">ResourceExhausted: there's no memory for it.</exception>
    public void SetResult(ReadOnlyMemory<byte> payload)
    {
        if (model.Response == ResponseKind.Json)
        {
            memory.CheckOutput(payload.Length);
            model.Forms.Result!.Write(payload, _unsent, JsonDialect.Http);
        }
    }

    public async Task WriteItemsAsync<T>(IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var enumerator = items.GetAsyncEnumerator(stop.Token);
        Task<bool>? moving = null;
        try
        {
            while (true)
            {
                var next = enumerator.MoveNextAsync();
                if (!(next.IsCompleted ? await next.ConfigureAwait(false) : await WaitAsync(moving = next.AsTask(), cancellationToken).ConfigureAwait(false)))
                {
                    // A handler may answer its cancellation by ending the stream, which then isn't complete.
                    cancellationToken.ThrowIfCancellationRequested();
                    Download?.OnEnded();
                    return;
                }

                var item = enumerator.Current;
                var writing = item is RpcStreamChunk chunk
                    ? WriteChunkAsync(chunk, cancellationToken)
                    : WriteEventAsync(item, marshaller, cancellationToken);
                await writing.ConfigureAwait(false);
                if (Download is { HasEnough: true })
                {
                    // Only the end of the call would tell whether strangers may get this answer.
                    KeepOutOfCache();
                    return;
                }
            }
        }
        finally
        {
            // An enumerator must not be disposed while MoveNextAsync is running.
            if (moving is { IsCompleted: false })
            {
                await stop.CancelAsync().ConfigureAwait(false);
                await ((Task)moving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await enumerator.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Ends the response of a call that has succeeded.</summary>
    public ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        switch (model.Response)
        {
            case ResponseKind.None:
            case ResponseKind.Bytes when !HasBegun:
                return SendNoContentAsync();
            case ResponseKind.Bytes:
                _unsent.Write(Download!.LastByte);

                // A status such as 304 must not get a body, not even an empty one.
                return _unsent.Count > 0 ? FlushAsync(cancellationToken) : new(http.Response.StartAsync(cancellationToken));
            case ResponseKind.Json:
                http.Response.ContentType = "application/json; charset=utf-8";
                http.Response.ContentLength = _unsent.Count;
                break;
            default:
                OnBeginning = null;
                BeginEvents();
                if (EventIds is not null)
                {
                    _unsent.Write([.. "event: end\ndata:\n"u8, .. EventIds.End, (byte)'\n']);
                }

                break;
        }

        // A result is worth sending, even if its handler has outlasted a timeout.
        return FlushAsync(model.Response == ResponseKind.Json ? CancellationToken.None : cancellationToken);
    }

    public ValueTask SendNoContentAsync()
    {
        http.Response.StatusCode = StatusCodes.Status204NoContent;

        // Until the response has started, a policy can allow its storage again.
        return Cache is { AllowCacheStorage: false } ? new(http.Response.Body.FlushAsync(CancellationToken.None)) : default;
    }

    /// <summary>Ends the response of a call that has failed. Bytes have no place for that, so the connection breaks instead of ending a part of a file.</summary>
    /// <param name="mayResume">Whether a browser should make the call again. A job that crashes its workers must not return.</param>
    /// <exception cref="ConnectionAbortedException">The connection was broken.</exception>
    public async Task FailAsync(ProblemDetails problem, Exception cause, bool mayResume = false)
    {
        if (HasBegun || problem.Status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden)
        {
            KeepOutOfCache();
        }

        if (!HasBegun)
        {
            _unsent.Truncate(0);
            await FaultProblems.WriteAsync(http, problem, cause).ConfigureAwait(false);
        }
        else if (model.Response == ResponseKind.Events)
        {
            var id = EventIds is null || mayResume ? [] : EventIds.End;
            _unsent.Write([.. "event: error\ndata: "u8, .. FaultProblems.Serialize(problem), (byte)'\n', .. id, (byte)'\n']);
            await FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }
        else
        {
            BreakOff();

            // Middleware such as the output cache would otherwise take the part for a whole response.
            throw new ConnectionAbortedException("The Stream failed after its response had begun.", cause);
        }
    }

    /// <summary>Breaks the connection if the response has begun. A close might look like the end, as it does in HTTP/1.0.</summary>
    public void BreakOff()
    {
        if (HasBegun)
        {
            http.Abort();
        }
    }

    public void Dispose() => _unsent.Dispose();

    private async ValueTask<bool> WaitAsync(Task<bool> moving, CancellationToken cancellationToken)
    {
        while (true)
        {
            if (HasBegun && Download is not { SeemsEmpty: true })
            {
                await FlushAsync(cancellationToken).ConfigureAwait(false);
            }

            if (model.Response == ResponseKind.Events)
            {
                await ((Task)moving).WaitAsync(KeepAliveInterval, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (moving.IsCompleted || model.Response != ResponseKind.Events)
            {
                return await moving.ConfigureAwait(false);
            }

            BeginEvents();
            _unsent.Write(":\n\n"u8);
        }
    }

    private void BeginEvents()
    {
        if (!HasBegun)
        {
            OnBeginning?.Invoke();
            http.Response.ContentType = "text/event-stream";
            Begin();
        }
    }

    private void Begin()
    {
        HasBegun = true;
        var headers = http.Response.Headers;
        headers.CacheControl = headers.CacheControl.Count > 0 ? headers.CacheControl : "no-cache, no-store";
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        if (headers.ContentLength is null)
        {
            // Otherwise nginx holds back the response until it has filled a buffer.
            headers.TryAdd("X-Accel-Buffering", "no");
        }
    }

    private async ValueTask BeginBytesAsync(RpcStreamChunk first, CancellationToken cancellationToken)
    {
        // A later failure could only break the connection.
        memory.ThrowIfExhausted();
        OnBeginning?.Invoke();
        if (await Download!.TryBeginAsync(first.Info).ConfigureAwait(false))
        {
            Begin();
            await WriteChunkAsync(first, cancellationToken).ConfigureAwait(false);
        }
    }

    private ValueTask WriteChunkAsync(RpcStreamChunk chunk, CancellationToken cancellationToken)
    {
        if (!HasBegun)
        {
            return BeginBytesAsync(chunk, cancellationToken);
        }

        var bytes = Download!.Take(chunk.Bytes);

        // A channel counts its own chunk.
        memory.HoldDownload(IsForwarded ? 0 : ChunkSource.ChunkBytes);
        if (_unsent.Count + bytes.Length >= FlushThreshold)
        {
            return _unsent.FlushAsync(bytes, cancellationToken);
        }

        _unsent.Write(bytes.Span);
        return default;
    }

    private ValueTask WriteEventAsync<T>(T item, RpcMarshaller<T> marshaller, CancellationToken cancellationToken)
    {
        BeginEvents();
        var (start, payload) = (_unsent.Count, Scratch.Rent());
        try
        {
            // A forwarded item has passed the limit of its channel.
            if (IsForwarded)
            {
                marshaller.Write(MessagePackRpcSerializer.Default, payload, item);
            }
            else
            {
                var written = PayloadCompression.None.Write(
                    marshaller, MessagePackRpcSerializer.Default, payload, item, limits.MaxResultBytes);
                limits.CheckResult(written.Length);
            }

            memory.CheckOutput(payload.Count);
            memory.Call.Set(ref _itemBytes, IsForwarded ? 0 : payload.Count);
            _unsent.Write("data: "u8);
            model.Forms.Result!.Write(payload.WrittenMemory, _unsent, JsonDialect.Http);
            _unsent.Write("\n"u8);
            EventIds?.Write(payload.WrittenMemory, marshaller, _unsent);
            _unsent.Write("\n"u8);
        }
        catch
        {
            _unsent.Truncate(start);
            throw;
        }
        finally
        {
            Scratch.Return(payload);
        }

        return _unsent.Count >= FlushThreshold ? FlushAsync(cancellationToken) : default;
    }

    private ValueTask FlushAsync(CancellationToken cancellationToken) => _unsent.FlushAsync(more: default, cancellationToken);
}
