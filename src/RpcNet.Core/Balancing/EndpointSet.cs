namespace RpcNet.Balancing;

/// <summary>The endpoints that a call can be sent to. The list is immutable, but the endpoints' loads change.</summary>
public sealed class EndpointSet
{
    private readonly RpcEndpoint[] _endpoints;

    internal EndpointSet(RpcEndpoint[] endpoints) => _endpoints = endpoints;

    /// <summary>The number of endpoints.</summary>
    public int Count => _endpoints.Length;

    /// <summary>The endpoints. Their order doesn't change until one is added or removed.</summary>
    public ReadOnlySpan<RpcEndpoint> Endpoints => _endpoints;

    /// <summary>Returns one of the endpoints.</summary>
    /// <exception cref="IndexOutOfRangeException">The index is out of range.</exception>
    public RpcEndpoint this[int index] => _endpoints[index];

    /// <summary>Returns the set without some endpoints.</summary>
    internal EndpointSet Without(ReadOnlySpan<RpcEndpoint> excluded)
    {
        if (excluded.IsEmpty)
        {
            return this;
        }

        var rest = new List<RpcEndpoint>(_endpoints.Length);
        foreach (var endpoint in _endpoints)
        {
            if (!excluded.Contains<RpcEndpoint>(endpoint, ReferenceEqualityComparer.Instance))
            {
                rest.Add(endpoint);
            }
        }

        return new EndpointSet([.. rest]);
    }
}
