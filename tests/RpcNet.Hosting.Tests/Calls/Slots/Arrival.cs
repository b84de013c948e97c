using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>A planned call. Times are milliseconds, as in <see cref="Farm.Now"/>.</summary>
internal sealed record Arrival(Job Job, double At)
{
    public int Process { get; init; }

    public string? Tenant { get; init; }

    public string? Key { get; init; }

    public bool IsForCanary { get; init; }

    /// <summary>How long the caller waits for the answer.</summary>
    public int Patience { get; init; } = 900_000;

    /// <summary>Whether the caller gives up through a token, so that RpcNet sees no deadline.</summary>
    public bool Cancels { get; init; }
}
