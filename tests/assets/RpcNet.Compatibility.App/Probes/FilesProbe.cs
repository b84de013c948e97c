using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>Writes certificates with one version, and uses them with another.</summary>
internal static class FilesProbe
{
    public static async Task WriteAsync()
    {
        await Node.StartAsync();
        string[] commands =
        [
            "init --cluster shop", "issue stolen --client -o stolen", "revoke stolen", "issue web --client -o web", "issue lost --client -o lost",
            "issue alice --operator -o alice", "issue old -o old --host localhost --host 127.0.0.1",
        ];
        foreach (var command in commands)
        {
            await Tool.RunAsync($"certs {command}");
        }

        // A copy, since a host would silently replace development certificates that it can't read.
        var data = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData);
        File.Copy(Path.Combine(data, "rpcnet", "certs", "dev-ca.pem"), "dev-ca.pem");
    }

    public static async Task OpenAsync()
    {
        var development = await Node.StartAsync();
        await AddAsync("development", $"call {development.Address} shop.v1.Orders/Clear --ca dev-ca.pem");

        await Tool.RunAsync("certs show old");
        await Tool.RunAsync("certs revoke lost");
        await Tool.RunAsync("certs issue new -o new");
        var old = await Node.StartAsync(static rpc => rpc.AddCluster(), "Certificates:Directory=old");
        var added = await Node.StartAsync(static rpc => rpc.AddCluster(), "Certificates:Directory=new", $"Cluster:Seeds:0={old.Address}");
        var members = await added.Get<IClusterMembership>().WaitForAsync(static members => members.Length == 2, CancellationToken.None);
        Facts.Add("files", $"members {string.Join(' ', members.Select(static member => member.Id.Value).Order())}");
        foreach (var client in (string[])["web", "stolen", "lost"])
        {
            await AddAsync($"{client} calls old", $"call {old.Address} shop.v1.Orders/Clear --certs {client}");
            await AddAsync($"{client} calls new", $"call {added.Address} shop.v1.Orders/Clear --certs {client}");
        }

        foreach (var client in (string[])["web", "alice"])
        {
            Environment.SetEnvironmentVariable("RPCNET_CERTS", client);
            await AddAsync($"{client} drains", $"drain old --cluster {old.Address}");
        }
    }

    private static async Task AddAsync(string what, string command) =>
        Facts.Add("files", $"{what} {((await Tool.TryAsync(command)).Code == 0 ? "works" : "is refused")}");
}
