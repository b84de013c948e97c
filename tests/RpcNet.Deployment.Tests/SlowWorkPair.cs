using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Deployment.Tests;

/// <summary>A server process and a client process on loopback, with calls in flight that can't move.</summary>
internal sealed class SlowWorkPair : IAsyncDisposable
{
    private readonly TempFolder _folder;
    private string[] _calls = [];

    public SlowWorkPair(string engine, bool isCluster, params (string Name, string Value)[] settings)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The processes are sent Linux signals.");
        Assert.SkipWhen(
            (engine == "Ngtcp2" && !Ngtcp2Transport.IsSupported) || (engine == "SystemNetQuic" && !SystemNetQuicTransport.IsSupported),
            $"{engine} can't be loaded on this machine.");
        _folder = new TempFolder();
        var address = $"127.0.0.1:{Ports.Find()}";
        Server = Start("server", address);
        Client = Start("client", "127.0.0.1:0");

        NodeProcess Start(string role, string listen) => NodeProcess.Start(
            role,
            isCluster ? "cluster:role=server" : address,
            _folder.Path,
            [
                ("DOTNET_ENVIRONMENT", "Development"),
                ("RpcNet__Transport__Engine", engine),
                ("RpcNet__Listen__Address", listen),
                .. isCluster ? [("RpcNet__Cluster__Seeds__0", address)] : Array.Empty<(string, string)>(),
                .. settings,
            ]);
    }

    public NodeProcess Server { get; }

    public NodeProcess Client { get; }

    public NodeProcess this[string role] => role == "server" ? Server : Client;

    public async Task BeginAsync(params string[] calls)
    {
        _calls = calls;
        await Server.ExpectAsync("host runs");
        foreach (var call in calls)
        {
            Client.Send(call);
            await (call == "hold" ? Server : Client).ExpectAsync($"{call} began");
        }
    }

    public async Task AssertCallsFinishAsync()
    {
        Server.Send("release");
        Client.Send("release");
        foreach (var call in _calls)
        {
            await AssertEndsAsync(call, "ok");
        }
    }

    public async Task AssertEndsAsync(string call, string outcome)
    {
        var line = await Client.ExpectAsync($"{call} ended: ");
        Assert.True(line.Contains($"ended: {outcome}", StringComparison.Ordinal), string.Join('\n', [line, .. Client.Lines(), "Server:", .. Server.Lines()]));
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Server.DisposeAsync();
        _folder.Dispose();
    }
}
