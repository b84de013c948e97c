using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cluster;
using RpcNet.Compatibility.App.Support;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>Uses the files that <c>rpcnet certs</c> has written to the current folder.</summary>
internal static class FilesProbe
{
    public static async Task OpenAsync()
    {
        var shown = await Tool.RunAsync("certs show old");
        Facts.Add("files", $"old {(shown.Contains("old.example", StringComparison.Ordinal) ? "has" : "lacks")} its host");

        // The folder is new, so only the authority's record can tell the role.
        var renewed = await Tool.RunAsync("certs issue alice --force -o renewed --authorities authorities");
        Facts.Add("files", $"alice {(renewed.Contains("the operator", StringComparison.Ordinal) ? "keeps" : "loses")} the role");

        await Tool.RunAsync("certs revoke lost --authorities authorities");
        await Tool.RunAsync("certs issue new -o new --authorities authorities");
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
