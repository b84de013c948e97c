using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Diagnostics;

namespace RpcNet.Core.Tests.Calls;

/// <summary>The telemetry code of a call allocates nothing without a listener.</summary>
[Collection("alone")]
[Tier(Tier.CI)]
public sealed class TelemetryAllocationTests
{
    private static readonly RpcUnaryMethod<int, int> Method = new("telemetry", "Silent", RpcMarshaller.Value<int>(), RpcMarshaller.Value<int>());

    [Fact]
    public void Telemetry_WithoutAListener_AllocatesNothing()
    {
        var peer = RpcPeer.From(new IPEndPoint(IPAddress.Loopback, 1));
        Pass();

        Allocations.AssertNone(() =>
        {
            for (var i = 0; i < 1000; i++)
            {
                Pass();
            }
        });

        void Pass()
        {
            if (RpcTelemetry.IsClientEnabled | RpcTelemetry.IsServerEnabled
                || RpcTelemetry.StartClient(Method, peer, NullLogger.Instance) is not null || RpcTelemetry.StartServer(Method, null!, default, NullLogger.Instance) is not null)
            {
                Assert.Fail("Somebody listens.");
            }

            RpcTelemetry.LateFrame(NullLogger.Instance);
            RpcTelemetry.CallRefused(Method, RpcStatusCode.ResourceExhausted, NullLogger.Instance);
        }
    }
}
