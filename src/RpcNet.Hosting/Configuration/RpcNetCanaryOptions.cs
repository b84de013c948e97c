using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>Sends a share of this process's calls to members with certain tags. Configuration section <c>RpcNet:Canary</c>.</summary>
public sealed class RpcNetCanaryOptions
{
    /// <summary>The members that are canaries. All others are stable. Targets without such a member are balanced as usual.</summary>
    /// <value>A tag expression such as <c>version=2</c>. Default null: there are no canaries.</value>
    public string? Tags { get; set; }

    /// <summary>The share of the calls that the canaries get together. With affinity keys, it's the share of the keys.</summary>
    /// <value>0 … 100; default 0.</value>
    [AllowedRange(0.0, 100.0)]
    public double Percent { get; set; }

    /// <summary>
    /// The metadata key that forces a side: "true" for a canary, "false" for a stable member. The client adds it to calls that don't
    /// have it, so that servers can pass the side on. Set it to test a canary, or to keep nested calls on one side.
    /// </summary>
    /// <value>A key such as <c>x-canary</c>. Default null: no caller can force a side.</value>
    public string? Header { get; set; }
}
