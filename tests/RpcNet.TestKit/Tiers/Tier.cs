namespace RpcNet.TestKit;

/// <summary>When a test runs. Each test belongs to exactly one tier.</summary>
public enum Tier
{
    /// <summary>Quick, needs only the SDK, and passes on a busy machine. A test without a tier belongs here.</summary>
    Everyday,

    /// <summary>Processes, browsers, proxies, stores, floods, packages, Native AOT, and further rows of matrices.</summary>
    CI,

    /// <summary>What CI has no time for: the remaining combinations, and long runs that look for leaks.</summary>
    Nightly,
}
