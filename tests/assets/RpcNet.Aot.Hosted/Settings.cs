using Microsoft.Extensions.Options;

namespace Aot.Hosted;

internal static class Settings
{
    public static async Task CheckAsync()
    {
        using var host = await StartAsync(
            static rpc => rpc.Services.AddRpcClient<IVault>("127.0.0.1:1"),
            "Server:MaxMessageBytes=2MiB", "Server:MaxMetadataBytes=16KB", "Compression=brotli", "Clients:IVault:Retries:MaxAttempts=7");
        var o = host.Get<IOptions<RpcNetOptions>>().Value;
        Check("settings", (2 << 20, 16 << 10, "Brotli"), (o.Server.MaxMessageBytes, o.Server.MaxMetadataBytes, $"{o.Compression}"));
        Check("a client's settings", 7, host.Get<IOptionsMonitor<RpcClientOptions>>().Get("IVault").Retries.MaxAttempts);
        foreach (var wrong in new[] { "Server:MaxConcurrentCalls=0", "Transport:Engine=Udp", "Cluster:Seedz=a:1", "Canary:Percent=101" })
        {
            var start = StartAsync(static _ => { }, wrong);
            await Task.WhenAny(start);
            Check(wrong, true, (start.Exception?.InnerException as RpcNetStartupException)?.Message.Contains(wrong.Split('=')[0]));
        }
    }
}
