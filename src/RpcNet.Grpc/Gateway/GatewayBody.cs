using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RpcNet.Grpc.Gateway;

/// <summary>
/// The body of a request to the gateway. It reads messages before a worker has authorized their caller, so their total is limited.
/// </summary>
internal sealed class GatewayBody(HttpContext http, RequestMemory memory, long maxMessageBytes, bool hasSeveral)
    : IRequestBodyPipeFeature, IDisposable
{
    /// <summary>A flag for compression, and the length.</summary>
    private const int PrefixBytes = 5;

    private readonly ArrivingBody _reader =
        new(http.Request.BodyReader, memory, PrefixBytes + maxMessageBytes, GetLength, hasSeveral)
        {
            ConvertFault = ToOutside,
        };

    public PipeReader Reader => _reader;

    public static RpcException ToOutside(RpcFaultException refusal) => new(new Status((StatusCode)refusal.Status, refusal.Message));

    /// <summary>Middleware. It comes before that of gRPC-Web, which says that every request is HTTP/2.</summary>
    public static async Task CloseIfBrokenAsync(HttpContext http, RequestDelegate next)
    {
        var isHttp11 = HttpProtocol.IsHttp11(http.Request.Protocol);
        await next(http).ConfigureAwait(false);
        if (isHttp11 && http.Features.Get<ArrivingBody>() is { IsBroken: true })
        {
            http.Connection.RequestClose();
        }
    }

    /// <summary>Runs a handler with this body.</summary>
    public async Task RunAsync(RequestDelegate handler)
    {
        var original = http.Features.Get<IRequestBodyPipeFeature>();
        http.Features.Set<IRequestBodyPipeFeature>(this);
        http.Features.Set(_reader);
        try
        {
            await handler(http).ConfigureAwait(false);
        }
        finally
        {
            http.Features.Set(original);
        }
    }

    public void Dispose() => _reader.Dispose();

    private static long? GetLength(ReadOnlySequence<byte> buffer)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        return new SequenceReader<byte>(buffer).TryCopyTo(prefix)
            ? PrefixBytes + (long)BinaryPrimitives.ReadUInt32BigEndian(prefix[1..])
            : null;
    }
}
