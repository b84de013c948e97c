using System.CommandLine;
using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Certs;

internal static class RevokeCommand
{
    public static Command Create(AuthoritiesOption authorities)
    {
        var node = new Argument<string>("NODE") { Description = "The name that the certificates were issued to." };
        var cluster = AuthoritiesOption.CreateClusterOption();
        return new Command("revoke", "Revokes the certificates of a node, client or agent, for example after a theft.") { node, cluster }.Runs((result, output) =>
        {
            var name = result.GetValue(node)!;
            using var authority = authorities.Open(result, result.GetValue(cluster));
            if (authority.Revoke(name) == 0)
            {
                throw new IOException($"No certificate of '{name}' is left to revoke in the cluster '{authority.Cluster}'.");
            }

            output.WriteLine($"Revoked the certificates of '{name}'.");
            output.WriteLine($"Copy {Path.Combine(authorities.DirectoryOf(result, authority.Cluster), "ca.crl")} next to the ca.crt of every process. Running processes use it at once.");
            return 0;
        });
    }
}
