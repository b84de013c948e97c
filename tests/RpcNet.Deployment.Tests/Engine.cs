using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Deployment.Tests;

/// <summary>Skips, visibly, where no QUIC engine can be loaded.</summary>
internal static class Engine
{
    public static bool IsAvailable => SystemNetQuicTransport.IsSupported || Ngtcp2Transport.IsSupported;

    public static void Require() => Assert.SkipUnless(IsAvailable, "No QUIC engine can be loaded on this machine.");
}
