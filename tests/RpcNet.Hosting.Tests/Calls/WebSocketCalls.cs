using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using RpcNet.Client;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Transports;
using RpcNet.Transports.Tests.WebSockets;

namespace RpcNet.Hosting.Tests.Calls;

/// <summary>A URL as the target. It behaves like a name with one address.</summary>
public abstract class WebSocketCalls(HttpProtocols protocols) : TcpCalls(TargetKind.Name)
{
    protected override string Engine => "WebSocket";

    /// <summary>Above the carrier, this is the TCP engine, so a sample is enough.</summary>
    internal override Tier ChooseTier(int turn) => (turn + (int)protocols) % 16 == 0 ? Tier.CI : Tier.Nightly;

    protected override ITransport CreateTransport() => new WebSocketTransport(protocols);

    protected override RpcTarget? CreateTarget(IPEndPoint server) => $"ws://{server}/rpc";

    public sealed class Http1() : WebSocketCalls(HttpProtocols.Http1);

    public sealed class Http2() : WebSocketCalls(HttpProtocols.Http2);
}
