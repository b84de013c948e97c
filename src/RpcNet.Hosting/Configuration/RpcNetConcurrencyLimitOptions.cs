using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>The slots that some methods share. Configuration section <c>RpcNet:Server:ConcurrencyLimits:&lt;name&gt;</c>.</summary>
public sealed class RpcNetConcurrencyLimitOptions
{
    /// <summary>The most calls that run at a time. Set it to the number of jobs that the machine has room for.</summary>
    /// <value>1 … 10,000,000; required, without a default.</value>
    [AllowedRange(1, 10_000_000)]
    public int? MaxCalls { get; set; }

    /// <summary>The most calls that wait for a slot of one server, there or at their clients. Set it to refuse calls instead of letting them wait.</summary>
    /// <value>0 … 10,000,000; default null: 1,000 calls can wait at a server, and any number at their clients.</value>
    [AllowedRange(0, 10_000_000)]
    public int? MaxWaiting { get; set; }
}
