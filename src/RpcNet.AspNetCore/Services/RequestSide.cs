using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using RpcNet.AspNetCore.Json;
using RpcNet.Framing;
using RpcNet.Serialization;

namespace RpcNet.AspNetCore.Services;

/// <summary>Turns an HTTP request into the metadata, the arguments and the Stream of a call.</summary>
internal sealed class RequestSide(HttpContext http, HttpMethodModel model) : IDisposable
{
    private const string Json = "application/json";

    private readonly PooledBufferWriter _body = new();
    private readonly OutsideReads _reads = new();

    /// <summary>Why the web server stopped reading a Stream argument. The caller gets that, whatever the handler makes of it.</summary>
    public BadHttpRequestException? StreamFailure { get; private set; }

    /// <exception cref="RpcFaultException">InvalidArgument: a header is malformed.</exception>
    public RpcMetadata ReadMetadata()
    {
        var metadata = OutsideHeaders.CreateMetadata(http.Connection.RemoteIpAddress);
        OutsideHeaders.AddAll(metadata, http.Request.Headers);
        return metadata;
    }

    /// <summary>Receives the JSON, without reading it yet.</summary>
    /// <exception cref="BadHttpRequestException">The body has another type, is too large, or is broken.</exception>
    public async ValueTask ReceiveAsync(int maxBytes, string setting)
    {
        var request = http.Request;
        CheckContentType(request);
        for (var isComplete = model.TakesBytes; !isComplete;)
        {
            CheckLength(request.ContentLength ?? 0);
            var result = await request.BodyReader.ReadAsync(http.RequestAborted).ConfigureAwait(false);
            try
            {
                CheckLength(_body.Count + result.Buffer.Length);
                foreach (var segment in result.Buffer)
                {
                    _body.Write(segment.Span);
                }
            }
            finally
            {
                request.BodyReader.AdvanceTo(result.Buffer.End);
            }

            isComplete = result.IsCompleted;
        }

        if (_body.Count > 0 && request.ContentType is null)
        {
            throw CreateUnsupported($"The request has no Content-Type. Send {Json}.");
        }

        void CheckLength(long length)
        {
            if (length > maxBytes)
            {
                throw new BadHttpRequestException($"The request is larger than the limit of {maxBytes} bytes ({setting}).", StatusCodes.Status413PayloadTooLarge);
            }
        }
    }

    /// <exception cref="RpcFaultException">InvalidArgument: the JSON isn't what the method takes.</exception>
    public T Read<T>(RpcMarshaller<T> marshaller)
    {
        var payload = Scratch.Rent();
        try
        {
            if (model.TakesBytes)
            {
                model.Forms.Arguments.WriteQuery(http.Request.Query, _body);
            }

            return marshaller.Read(MessagePackRpcSerializer.Default, model.Forms.Arguments.Read(_body.WrittenSpan, payload));
        }
        catch (JsonInputException e)
        {
            throw e.ToFault();
        }
        catch (RpcSerializationException e) when (!e.IsOutOfMemory())
        {
            throw JsonInputException.Refused(e.GetBaseException(), RpcSerializationException.Explain(e, "The arguments can't be read")).ToFault();
        }
        finally
        {
            Scratch.Return(payload);
            _body.Dispose();
        }
    }

    /// <summary>Returns the body as the chunks of a Stream argument.</summary>
    public IAsyncEnumerable<T> ReadItems<T>() => (IAsyncEnumerable<T>)ReadChunksAsync();

    /// <summary>Stops reading the body.</summary>
    public ValueTask EndAsync() => _reads.EndAsync(static http => http.Request.BodyReader.CancelPendingRead(), http);

    public void Dispose() => _body.Dispose();

    private static BadHttpRequestException CreateUnsupported(string message) => new(message, StatusCodes.Status415UnsupportedMediaType);

    private async IAsyncEnumerable<RpcStreamChunk> ReadChunksAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var chunks = RpcByteStreams.SendArgument(http.Request.BodyReader.AsStream(leaveOpen: true), "body").GetAsyncEnumerator(cancellationToken);
        await using (chunks.ConfigureAwait(false))
        {
            while (await MoveNextAsync(chunks).ConfigureAwait(false))
            {
                yield return chunks.Current;
            }
        }
    }

    private async Task<bool> MoveNextAsync(IAsyncEnumerator<RpcStreamChunk> chunks)
    {
        try
        {
            return await _reads.StartAsync(() => chunks.MoveNextAsync().AsTask()).ConfigureAwait(false);
        }
        catch (IOException e)
        {
            StreamFailure = e as BadHttpRequestException;
            throw new RpcFaultException(RpcStatusCode.Cancelled, "The caller didn't send all of its Stream.", innerException: e);
        }
    }

    private void CheckContentType(HttpRequest request)
    {
        if (request.Headers.ContentEncoding is { Count: > 0 } encoding && encoding != "identity")
        {
            throw CreateUnsupported($"The Content-Encoding {encoding} isn't supported.");
        }

        if (model.TakesBytes && request.HasFormContentType)
        {
            throw CreateUnsupported("The Content-Type is that of a form, but the method takes the bytes themselves. Send application/octet-stream.");
        }

        if (!model.TakesBytes && request.ContentType is not (null or Json) && !(request.HasJsonContentType() && IsUtf8(request.ContentType)))
        {
            throw CreateUnsupported($"The Content-Type {request.ContentType} isn't supported. Send {Json} in UTF-8.");
        }

        // A browser sends these from any site without asking for CORS first.
        if (request.Headers.Cookie.Count > 0 && request.Headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site"
            && request.ContentType?.TrimStart().StartsWith("text/plain", StringComparison.OrdinalIgnoreCase) != false)
        {
            throw CreateUnsupported($"A request with cookies from another site needs the Content-Type {(model.TakesBytes ? "application/octet-stream" : Json)}.");
        }

        static bool IsUtf8(string type) => HeaderUtilities.RemoveQuotes(MediaTypeHeaderValue.Parse(type).Charset) is var charset
            && (charset.Length == 0 || charset.Equals("utf-8", StringComparison.OrdinalIgnoreCase));
    }
}
