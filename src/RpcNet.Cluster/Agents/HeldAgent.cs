using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>An agent's connection at a hub, and the number of its tunnels. All members may be called concurrently.</summary>
internal sealed class HeldAgent(long handle, AgentRecord record, ITransportConnection connection)
{
    private readonly Lock _gate = new();
    private int _tunnels;
    private bool _endsWhenIdle;

    /// <summary>The number by which callers ask for a tunnel.</summary>
    public long Handle => handle;

    public AgentRecord Record => record;

    public ITransportConnection Connection => connection;

    /// <summary>Asks the agent to make a new connection.</summary>
    public TaskCompletionSource Move { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Tells callers to finish their calls, and to make no new ones on this connection.</summary>
    public TaskCompletionSource Withdraw { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Closes the connection.</summary>
    public TaskCompletionSource End { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Opens a stream to the agent. Call <see cref="Release"/> when it has ended.</summary>
    public async Task<ITransportStream> OpenAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            _tunnels += End.Task.IsCompleted ? throw new IOException("The agent has left this member.") : 1;
        }

        try
        {
            return await connection.OpenStreamAsync(TransportStreamDirection.Bidirectional, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            Release();
            throw;
        }
    }

    public void Release() => Update(released: 1, endsWhenIdle: false);

    public void EndWhenIdle() => Update(released: 0, endsWhenIdle: true);

    private void Update(int released, bool endsWhenIdle)
    {
        lock (_gate)
        {
            _tunnels -= released;
            _endsWhenIdle |= endsWhenIdle;
            if (_endsWhenIdle && _tunnels == 0)
            {
                End.TrySetResult();
            }
        }
    }
}
