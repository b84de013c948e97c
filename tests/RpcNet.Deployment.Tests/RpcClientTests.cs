using RpcNet.Hosting;

namespace RpcNet.Deployment.Tests;

[Tier(Tier.CI)]
public sealed class RpcClientTests
{
    /// <summary>A program without a host reaches a server with one line, over a real QUIC engine.</summary>
    [Fact]
    public async Task ConnectAsync_WithoutAHost_ReachesTheServer()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var address = $"127.0.0.1:{Ports.Find()}";
        await using var director = SampleProcess.Start("director", folder.Path, ("DIRECTOR_ADDR", address));
        await director.ExpectAsync("Director ready");

        // Settings are read from the environment, and only once.
        Environment.SetEnvironmentVariable("RpcNet__Certificates__TrustedCaPath", Path.Combine(folder.Path, "certs", "dev-ca.pem"));
        var (token, configuringThread) = (TestContext.Current.CancellationToken, 0);
        var connecting = RpcClient.ConnectAsync(address, _ => configuringThread = Environment.CurrentManagedThreadId, token);
        Environment.SetEnvironmentVariable("RpcNet__Certificates__TrustedCaPath", null);

        // The settings have been read and the callback has run, so a caller may now change what they depend on.
        Assert.Equal(Environment.CurrentManagedThreadId, configuringThread);
        await using var channel = await connecting;
        var fault = await Assert.ThrowsAsync<RpcFaultException>(
            async () => await channel.CallAsync("no.Such/Method", default, cancellationToken: token));
        Assert.Equal(RpcStatusCode.Unimplemented, fault.Status);
    }
}
