using System.Net;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Serialization;

namespace RpcNet.Server.Internal;

/// <summary>Finds the method and the serializer that a request names, and explains why a server has none.</summary>
/// <remarks>All members can be called concurrently, and none runs user code.</remarks>
internal sealed partial class MethodFinder
{
    private readonly IRpcSerializer?[] _serializers = new IRpcSerializer?[256];
    private readonly RpcServiceMap _services;
    private readonly LogLimiter _log;
    private readonly ILogger _logger;

    public MethodFinder(RpcServiceMap services, IEnumerable<IRpcSerializer> serializers, TimeProvider time, ILogger logger)
    {
        _services = services;
        _log = new LogLimiter(time, TimeSpan.FromSeconds(1));
        _logger = logger;
        foreach (var serializer in serializers)
        {
            _serializers[serializer.CodecId] = serializer;
        }
    }

    public ServerMethod? Find(string name) => _services.TryGet(name, out var method) ? method : null;

    /// <summary>
    /// The serializer for a codec; null without one. RpcNet's own services always have theirs. So do methods with a format of their own, which
    /// also take the MessagePack of tools.
    /// </summary>
    public IRpcSerializer? FindSerializer(byte codec, ServerMethod method) => method.Descriptor.Serializer switch
    {
        { } own when codec == own.CodecId => own,
        var own when (own is not null || method.IsBuiltIn) && codec == MessagePackRpcSerializer.Default.CodecId => MessagePackRpcSerializer.Default,
        null => _serializers[codec],
        _ => null,
    };

    /// <summary>Returns the fault for a request without a method, or without a serializer for its method.</summary>
    public RpcFaultException Refuse(ServerMethod? method, string name, byte codec, IPEndPoint client)
    {
        var reason = method switch
        {
            null => _services.DescribeMissing(name, codec),
            _ when codec == Codecs.Grpc => $"{name} isn't a gRPC method at this server. Call it with its C# contract.",
            _ => $"The server can't read the call to {name}: it has no serializer for codec {codec}. Add one with AddSerializer.",
        };
        if (_log.ShouldLog(out var suppressed))
        {
            _ = LogAsync(client, reason, suppressed);
        }

        return new RpcFaultException(RpcStatusCode.Unimplemented, reason);
    }

    private async Task LogAsync(IPEndPoint client, string reason, long suppressed)
    {
        // A logger is user code, which may block.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        LogUnimplemented(_logger, client, reason, suppressed);
    }

    [LoggerMessage(1109, LogLevel.Warning, "Refused a call from {RemoteEndPoint}: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogUnimplemented(ILogger logger, IPEndPoint remoteEndPoint, string reason, long suppressed);
}
