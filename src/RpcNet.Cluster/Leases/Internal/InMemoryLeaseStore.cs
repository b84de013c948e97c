namespace RpcNet.Cluster.Leases;

/// <summary>Stands in for a real store in a host that a test or a tool runs.</summary>
internal sealed class InMemoryLeaseStore : ILeaseStore
{
    private readonly Dictionary<string, LeaseRecord> _records = new(StringComparer.Ordinal);

    public ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken)
    {
        lock (_records)
        {
            return new(_records.GetValueOrDefault(name));
        }
    }

    public ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken)
    {
        lock (_records)
        {
            if (_records.GetValueOrDefault(name) != current)
            {
                return new(false);
            }

            _records[name] = next;
            return new(true);
        }
    }
}
