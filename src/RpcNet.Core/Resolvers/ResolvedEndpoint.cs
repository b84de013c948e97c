using System.Collections.Frozen;
using System.Net;
using RpcNet.Framing;
using RpcNet.Lifetime;
using RpcNet.Transports;

namespace RpcNet.Resolvers;

/// <summary>A server that a resolver found.</summary>
/// <param name="Id">
/// Identifies the server. The channel keeps a server's load and health as long as its id stays in the resolver's lists. If the resolver can
/// tell that a server at the same address was restarted, it should use a new id.
/// </param>
/// <param name="Address">The address that the server listens at.</param>
public record ResolvedEndpoint(string Id, IPEndPoint Address)
{
    /// <summary>The display name in errors and logs; null uses <see cref="Id"/>.</summary>
    public string? Name { get; init; }

    /// <summary>The name that the server's certificate must be valid for; null uses the address.</summary>
    public string? HostName { get; init; }

    /// <summary>The id that the server's certificate must have if it names one, such as a member's node id; null doesn't check it.</summary>
    public string? ServerId { get; init; }

    /// <summary>The member that the server must be; null outside a cluster. It keeps its affinity keys across restarts.</summary>
    internal ExpectedMember? Expected { get; init; }

    /// <summary>Properties that the server reports, such as <c>zone=eu-1</c> or <c>capacity=4</c>.</summary>
    public FrozenDictionary<string, string> Tags { get; init; } = FrozenDictionary<string, string>.Empty;

    /// <summary>The server's health, as far as the resolver knows.</summary>
    public ResolvedState State { get; init; }

    /// <summary>The server's last load report; null if there's none.</summary>
    public ServerLoad? Load { get; init; }

    /// <summary>How to connect, if not to <see cref="Address"/>.</summary>
    internal CarriedEndPoint? Route { get; init; }

    /// <summary>The caller's host, if the server belongs to it too.</summary>
    internal LocalHost? OwnHost { get; init; }
}

/// <summary>A server's report about its load.</summary>
/// <param name="InFlight">Calls in progress, from all callers.</param>
/// <param name="Capacity">The server's capacity relative to others; 0 if not specified.</param>
/// <param name="State">Ready, Starting or Draining.</param>
public readonly record struct ServerLoad(int InFlight, double Capacity, ResolvedState State);

/// <summary>A server's health according to a resolver.</summary>
public enum ResolvedState
{
    /// <summary>Ready for calls.</summary>
    Ready,

    /// <summary>Not ready yet. Gets no calls.</summary>
    Starting,

    /// <summary>May have failed. Gets calls only while most of the other servers may have failed too.</summary>
    Suspect,

    /// <summary>Shutting down. Gets no new calls.</summary>
    Draining,

    /// <summary>Failed. Calls in flight that can move go to other servers immediately. The others stay while the connection lasts.</summary>
    Failed,
}
