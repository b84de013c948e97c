using System.Buffers;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RequestDecompression;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Framing;

namespace RpcNet.AspNetCore.Services;

/// <summary>Turns an HTTP request into the metadata, the arguments and the Stream of a call.</summary>
internal sealed class RequestSide(HttpContext http, HttpMethodModel model, RequestLimits limits, RequestMemory memory) : IDisposable
{
    private readonly RequestArguments _arguments = new(model, limits, memory);
    private readonly OutsideReads _reads = new();
    private ArrivingBody? _upload;
    private UnreadUpload? _unread;
    private UploadCopy? _copy;

    /// <summary>Why the body can't be received. The caller gets that, whatever the handler makes of it.</summary>
    public BadHttpRequestException? Failure { get; private set; }

    /// <summary>JSON that replaces the query's argument with [RpcResume]; null for none.</summary>
    public string? ResumeArgument { get; set; }

    /// <summary>Null unless the call may be sent again after it has read its Stream.</summary>
    public UploadCopies? Copies { get; set; }

    /// <summary>What the headers say about a Stream argument; null without one.</summary>
    public StreamInfo? UploadInfo { get; private set; }

    /// <exception cref="RpcFaultException">InvalidArgument: a header is malformed.</exception>
    public RpcMetadata ReadMetadata()
    {
        var metadata = OutsideHeaders.CreateMetadata(http.Connection.RemoteIpAddress);
        OutsideHeaders.AddAll(metadata, http.Request.Headers);
        return metadata;
    }

    /// <summary>Receives the JSON or the query, and creates the arguments.</summary>
    /// <exception cref="RpcFaultException">They're invalid or find no room, or <see cref="Failure"/> says what's wrong.</exception>
    public async ValueTask ReceiveAsync(bool isForwarded, CancellationToken cancellationToken)
    {
        using var copy = new PooledBufferWriter();
        if (model.TakesBytes || model.IsGet)
        {
            if (model.TakesBytes && !isForwarded)
            {
                // The buffer for the chunks. A channel counts it for a forwarded call.
                memory.Call.Add(ChunkSource.ChunkBytes);
            }

            model.Forms.Arguments.WriteQuery(http.Request.Query, copy, model.Resume?.Member, ResumeArgument);
            await _arguments.CreateAsync(copy.WrittenMemory, isForwarded, cancellationToken).ConfigureAwait(false);
            return;
        }

        var request = http.Request;

        // Middleware that decompresses the body leaves its Content-Length as it was.
        long? GetLength(ReadOnlySequence<byte> received) => request.ContentLength > received.Length ? request.ContentLength : null;
        using var reader = new ArrivingBody(request.BodyReader, memory, limits.MaxBytes, GetLength, hasSeveral: false);
        try
        {
            var result = await reader.ReadAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                limits.CheckLength(result.Buffer.Length);
                if (!result.IsCompleted || (!result.Buffer.IsEmpty && request.ContentType is null))
                {
                    throw result.IsCompleted ? RequestHeaderRules.CreateMissingType() : new IOException("The body was cut off.");
                }

                var json = result.Buffer.First;
                if (!result.Buffer.IsSingleSegment)
                {
                    var length = (int)result.Buffer.Length;
                    result.Buffer.CopyTo(copy.GetSpan(length));
                    copy.Advance(length);
                    json = copy.WrittenMemory;
                }

                await _arguments.CreateAsync(json, isForwarded, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                reader.AdvanceTo(result.Buffer.End);
            }
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw Fail(e);
        }
    }

    public T GetArguments<T>() => (T)_arguments.Value!;

    /// <summary>Returns the body as the chunks of a Stream argument.</summary>
    public IAsyncEnumerable<T> ReadItems<T>()
    {
        if (Copies is null)
        {
            return (IAsyncEnumerable<T>)(object)new DescribedChunks(ReadChunksAsync(), UploadInfo!);
        }

        _copy = new UploadCopy(ReadChunksAsync(), UploadInfo!, Copies);
        return (IAsyncEnumerable<T>)(object)_copy;
    }

    /// <summary>Stops reading the body.</summary>
    public async ValueTask EndAsync()
    {
        await _reads.EndAsync(static request => request._upload!.CancelPendingRead(), this).ConfigureAwait(false);
        if (_copy is not null)
        {
            await _copy.EndAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Lets go of the arguments, so that a caller that reads slowly doesn't keep them alive.</summary>
    public void ReleaseArguments() => _arguments.Release();

    public void Dispose() => _upload?.Dispose();

    /// <summary>Counts a Stream argument. Call it before the request waits anywhere, because the web server reads on meanwhile.</summary>
    /// <inheritdoc cref="RequestMemory.ThrowIfNoRoom"/>
    public void BeginUpload()
    {
        // Middleware that decompresses the body leaves its Content-Length as it was.
        var mayExpand = http.RequestServices.GetService<IRequestDecompressionProvider>() is not null;
        UploadInfo = new StreamInfo(mayExpand ? null : http.Request.ContentLength, Name: null, http.Request.ContentType);
        var isLarge = http.Request.ContentLength is null or > OutsideMemory.SmallBytes;
        var sockets = HttpProtocol.IsHttp11(http.Request.Protocol) ? http.RequestServices.GetService<IOptions<SocketTransportOptions>>() : null;
        _unread = memory.BeginUpload(http.Request.ContentLength, isLarge, sockets?.Value.MaxReadBufferSize ?? OutsideMemory.WaitingBytes);
        if (isLarge)
        {
            memory.ThrowIfNoRoom();
        }
    }

    private async IAsyncEnumerable<RpcStreamChunk> ReadChunksAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        // Any bytes are a whole message here.
        _upload = new ArrivingBody(http.Request.BodyReader, memory, 0, static _ => 0, hasSeveral: true);
        var chunks = RpcByteStreams.SendArgument(_upload.AsStream(leaveOpen: true), "body").GetAsyncEnumerator(cancellationToken);
        await using (chunks.ConfigureAwait(false))
        {
            while (await MoveNextAsync(chunks).ConfigureAwait(false))
            {
                _unread!.OnRead(chunks.Current.Bytes.Length);
                yield return chunks.Current;
            }
        }
    }

    private async Task<bool> MoveNextAsync(IAsyncEnumerator<RpcStreamChunk> chunks)
    {
        try
        {
            _unread!.OnReading();
            return await _reads.StartAsync(() => chunks.MoveNextAsync().AsTask()).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            throw Fail(e);
        }
    }

    private RpcFaultException Fail(Exception cause)
    {
        if (HttpProtocol.IsHttp11(http.Request.Protocol))
        {
            // Kestrel would log an error if it looked for another request there.
            http.Connection.RequestClose();
        }

        Failure = cause as BadHttpRequestException ?? new BadHttpRequestException("The body is incomplete or can't be decoded.", cause);
        return new RpcFaultException(RpcStatusCode.Cancelled, "The caller didn't send all of its request.", innerException: cause);
    }
}
