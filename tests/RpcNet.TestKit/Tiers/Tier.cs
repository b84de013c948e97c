namespace RpcNet.TestKit;

/// <summary>When a test runs. Each test belongs to exactly one tier.</summary>
public enum Tier
{
    /// <summary>Quick, needs only the SDK, and passes on a busy machine. A test without a tier belongs here.</summary>
    Everyday,

    /// <summary>Processes, browsers, proxies, stores, floods, blocked pools, and further rows of matrices.</summary>
    System,

    /// <summary>Released versions, Native AOT and packages.</summary>
    Release,

    /// <summary>The remaining combinations and scenarios, which CI has no time for.</summary>
    Sweep,

    /// <summary>Long runs that look for leaks and rare failures.</summary>
    Soak,
}
