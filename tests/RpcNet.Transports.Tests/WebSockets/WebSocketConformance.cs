using Microsoft.AspNetCore.Server.Kestrel.Core;
using RpcNet.Transports.Tests.Conformance;

namespace RpcNet.Transports.Tests.WebSockets;

public abstract class WebSocketConformance(HttpProtocols protocols) : TcpConformance
{
    protected override string Engine => $"WebSocket over {protocols}";

    protected override string? ProcessEngine => null;

    public override ValueTask InitializeAsync()
    {
        // Above the carrier, this is the TCP engine. What differs most is how connections end.
        var isAboutClosing = TestContext.Current.TestMethod!.MethodName.StartsWith("Close", StringComparison.Ordinal);
        Assert.SkipUnless(TestRun.IsSlowTier || isAboutClosing, "The slow tier runs the whole suite through WebSockets.");
        return base.InitializeAsync();
    }

    protected override ITransport CreateTransport() => new WebSocketTransport(protocols);

    public sealed class Http1() : WebSocketConformance(HttpProtocols.Http1);

    public sealed class Http2() : WebSocketConformance(HttpProtocols.Http2);
}
