using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>Writes development certificates with one version, and uses them with another.</summary>
internal static class DevelopmentProbe
{
    public static async Task WriteAsync()
    {
        await Node.StartAsync();

        // A copy, since a host would silently replace development certificates that it can't read.
        var data = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData);
        File.Copy(Path.Combine(data, "rpcnet", "certs", "dev-ca.pem"), "dev-ca.pem");
    }

    public static async Task OpenAsync()
    {
        var node = await Node.StartAsync();
        Facts.Add("answer", await Tool.RunAsync($"call {node.Address} shop.v1.Orders/Find 7 --ca dev-ca.pem"));
    }
}
