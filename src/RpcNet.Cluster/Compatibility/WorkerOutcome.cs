using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using RpcNet.Client;

namespace RpcNet.Cluster;

/// <summary>The outcome of a call at one of all workers.</summary>
/// <typeparam name="T">The result.</typeparam>
[Obsolete("Use RpcChannel.CallAllAsync and RpcEndpointOutcome."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WorkerOutcome<T>
{
    private readonly RpcEndpointOutcome<T> _outcome;

    internal WorkerOutcome(RpcEndpointOutcome<T> outcome) => _outcome = outcome;

    /// <summary>The worker.</summary>
    public Worker Worker => (Worker)_outcome.Endpoint;

    /// <inheritdoc cref="RpcEndpointOutcome{T}.Succeeded"/>
    [MemberNotNullWhen(false, nameof(Fault))]
    public bool Succeeded => Fault is null;

    /// <inheritdoc cref="RpcEndpointOutcome{T}.Result"/>
    public T? Result => _outcome.Result;

    /// <inheritdoc cref="RpcEndpointOutcome{T}.Fault"/>
    public RpcFaultException? Fault => _outcome.Fault;

    /// <inheritdoc cref="RpcEndpointOutcome{T}.Duration"/>
    public TimeSpan Duration => _outcome.Duration;

    /// <inheritdoc/>
    public override string ToString() => _outcome.ToString();
}
