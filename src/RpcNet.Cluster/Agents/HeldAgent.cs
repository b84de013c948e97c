using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Cluster.Agents;

/// <summary>An agent's connection at a hub, and the number of its tunnels. All members may be called concurrently.</summary>
/// <remarks>A hub holds at most 16 times the stream receive window of an agent's unread data, plus 64 KiB for each tunnel.</remarks>
internal sealed class HeldAgent(long handle, AgentRecord record, ITransportConnection connection)
{
    private const int MaxTunnels = 1024;

    /// <summary>An agent that never ends its side of a stream leaves a little state behind each time.</summary>
    private const int TunnelsPerConnection = 50_000;

    private readonly Lock _gate = new();
    private int _tunnels;
    private int _opened;
    private bool _endsWhenIdle;

    /// <summary>The number by which callers ask for a tunnel.</summary>
    public long Handle => handle;

    public AgentRecord Record => record;

    public ITransportConnection Connection => connection;

    /// <summary>What callers are told about its connection. Set by <see cref="AgentList"/>.</summary>
    public PeerStatus Status { get; } = new();

    public int Tunnels => _tunnels;

    /// <summary>Whether the connection only stays for running calls.</summary>
    public bool EndsWhenIdle => _endsWhenIdle;

    /// <summary>Whether the connection will be cut, so that the agent needs a new one even at this hub.</summary>
    public bool MustRenew { get; set; }

    /// <summary>Why the agent has lost its permission; null while it has one.</summary>
    public string? Refusal { get; set; }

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
            if (End.Task.IsCompleted || _tunnels >= MaxTunnels)
            {
                throw new TransportException(TransportError.ConnectionRefused, $"it has left its member, or has {MaxTunnels} callers");
            }

            _tunnels++;
            _opened++;
            _ = _opened == TunnelsPerConnection && Withdraw.TrySetResult();
        }

        try
        {
            return await connection.OpenStreamAsync(TransportStreamDirection.Bidirectional, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            Release(stream: null);
            throw;
        }
    }

    public void Release(ITransportStream? stream)
    {
        // After a FIN, the engine would keep the bytes for as long as the agent doesn't read them.
        stream?.AbortWrite(0);
        Update(released: 1, endsWhenIdle: false);
    }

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
