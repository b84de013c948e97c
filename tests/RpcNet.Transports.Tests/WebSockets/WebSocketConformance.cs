using Microsoft.AspNetCore.Server.Kestrel.Core;
using RpcNet.Transports.Tests.Conformance;

namespace RpcNet.Transports.Tests.WebSockets;

[OnlyClosingInCi]
[NotApplicable(nameof(Process_Killed_ConnectionIsDeadWithinTheIdleTimeout), "The peer program doesn't have this engine.")]
public abstract class WebSocketConformance(HttpProtocols protocols) : TcpConformance
{
    protected override string Engine => $"WebSocket over {protocols}";

    protected override ITransport CreateTransport() => new WebSocketTransport(protocols);

    public sealed class Http1() : WebSocketConformance(HttpProtocols.Http1);

    public sealed class Http2() : WebSocketConformance(HttpProtocols.Http2);

    /// <summary>Above the carrier, this is the TCP engine. What differs most is how connections end.</summary>
    private sealed class OnlyClosingInCiAttribute : TierAttribute
    {
        public override Tier? Choose(FoundTest test) =>
            test.Method.Name.StartsWith("Close", StringComparison.Ordinal) ? Tier.CI : Tier.Nightly;
    }
}
