using RpcNet.Cli.Commands;
using RpcNet.Client;
using RpcNet.Descriptions;
using RpcNet.Input;

namespace RpcNet.Cli.Services;

/// <summary>Finds the methods of a server by what a person writes.</summary>
internal static class ServerMethods
{
    /// <summary>Returns the names of a server's methods that begin with a text.</summary>
    public static async Task<IReadOnlyList<string>> ListAsync(RpcChannel channel, string prefix, CancellationToken cancellationToken)
    {
        var methods = await channel.CallAsync<string, List<string>>(
            BuiltInServices.DescribeMethods, prefix, idempotent: true, cancellationToken: cancellationToken).ConfigureAwait(false);
        return [.. methods.Select(static m => m.Split(' ')[0])];
    }

    /// <summary>Asks a server how to call a method.</summary>
    /// <exception cref="UsageException">The server doesn't have the method. The message has similar ones.</exception>
    /// <exception cref="RpcFaultException">The server doesn't describe its methods, or can't be asked.</exception>
    public static async Task<RpcMethodDescription> FindAsync(RpcChannel channel, string name, CancellationToken cancellationToken)
    {
        var description = await RpcServerDescription.GetAsync(channel, name, cancellationToken: cancellationToken).ConfigureAwait(false);
        return description.Methods.FirstOrDefault(m => m.FullName == name)
            ?? throw await CreateUnknownAsync(channel, name, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Explains that a server doesn't have a service or method, and what was probably meant.</summary>
    public static async Task<UsageException> CreateUnknownAsync(RpcChannel channel, string name, CancellationToken cancellationToken)
    {
        var names = await ListAsync(channel, "", cancellationToken).ConfigureAwait(false);
        var similar = FindSimilar(name, names);
        return new UsageException(
            $"{channel.Target} has no {(name.Contains('/') ? "method" : "service")} '{name}'. "
            + (similar.Count > 0 ? $"Did you mean {string.Join(" or ", similar)}?" : $"'rpcnet describe {channel.Target}' lists what it has."));
    }

    /// <summary>Returns up to three of the names that are most like a name, or like its method alone.</summary>
    public static IReadOnlyList<string> FindSimilar(string wanted, IEnumerable<string> names)
    {
        if (!wanted.Contains('/'))
        {
            names = names.Select(static n => n[..n.LastIndexOf('/')]).Distinct().Concat(names);
        }

        var method = MethodOf(wanted);
        int Rate(string name)
        {
            var other = MethodOf(name);
            var isPart = method.Length > 2 && (other.Contains(method, StringComparison.OrdinalIgnoreCase) || method.Contains(other, StringComparison.OrdinalIgnoreCase));
            return Math.Min(EditDistance.Between(wanted, name), isPart ? 1 : 1 + EditDistance.Between(method, other));
        }

        return
        [
            .. names.Select(n => (Name: n, Distance: Rate(n)))
                .Where(n => n.Distance <= 1 + (method.Length / 4))
                .OrderBy(static n => n.Distance)
                .Take(3)
                .Select(static n => n.Name),
        ];
    }

    private static string MethodOf(string name) => name[(name.LastIndexOf('/') + 1)..];
}
