using System.Collections.Immutable;

namespace RpcNet.Queues;

/// <summary>What a server's SETTINGS say about its stated limits.</summary>
/// <param name="ServerId">Tells apart the servers behind one address; 0 if the server has no limits.</param>
/// <param name="Methods">The hashes of the limited methods.</param>
internal sealed record SlotSettings(long ServerId, ImmutableHashSet<uint> Methods)
{
    /// <summary>This many fit into SETTINGS. Calls of further methods wait at the server.</summary>
    public const int MaxMethods = 400;

    public static SlotSettings None { get; } = new(0, []);

    public long ServerId { get; private set; } = ServerId;

    public ImmutableHashSet<uint> Methods { get; private set; } = Methods;

    /// <summary>At a client, adds what a LIMITS frame says. Calls may read the settings meanwhile.</summary>
    public void Extend(SlotSettings? news)
    {
        // A server's list only grows, so the longest is the latest.
        if (news is not null && news.Methods.IsProperSupersetOf(Methods))
        {
            ServerId = news.ServerId;
            Methods = news.Methods;
        }
    }

    /// <summary>32-bit FNV-1a over UTF-16 code units.</summary>
    public static uint HashOf(string name)
    {
        var hash = 2166136261;
        foreach (var unit in name)
        {
            hash = unchecked((hash ^ unit) * 16777619);
        }

        return hash;
    }

    public bool Limits(RpcMethod method) => ServerId != 0 && Methods.Contains(HashOf(method.FullName));
}
