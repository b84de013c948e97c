using RpcNet.Cluster;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

public enum Outage
{
    None,
    Refuses,
    Hangs,
    LosesAnswers,
}

/// <summary>A store outside the cluster, in virtual time.</summary>
internal sealed class MemoryLeaseStore
{
    public Dictionary<string, LeaseRecord> Records { get; } = [];

    public Func<string, Outage> OutageOf { get; set; } = static _ => Outage.None;

    public ILeaseStore Connect(string member, TimeProvider time) => new Connection(this, member, time);

    private sealed class Connection(MemoryLeaseStore store, string member, TimeProvider time) : ILeaseStore
    {
        public async ValueTask<LeaseRecord> ReadAsync(string name, CancellationToken cancellationToken)
        {
            await TravelAsync();
            lock (store)
            {
                return store.Records.GetValueOrDefault(name);
            }
        }

        public async ValueTask<bool> TryWriteAsync(string name, LeaseRecord current, LeaseRecord next, CancellationToken cancellationToken)
        {
            await TravelAsync();
            lock (store)
            {
                if (store.Records.GetValueOrDefault(name) != current)
                {
                    return false;
                }

                store.Records[name] = next;
            }

            return store.OutageOf(member) != Outage.LosesAnswers ? true : throw new IOException("the connection broke");
        }

        /// <summary>It ignores the token, as a careless driver does.</summary>
        private Task TravelAsync() => store.OutageOf(member) switch
        {
            Outage.Refuses => Task.FromException(new IOException("connection refused")),
            Outage.Hangs => new TaskCompletionSource().Task,
            _ => Task.Delay(TimeSpan.FromMilliseconds(3), time),
        };
    }
}
