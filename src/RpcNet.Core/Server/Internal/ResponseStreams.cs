using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>
/// The streams on which a server answers calls that came in a lane. Large responses always need one. Small responses
/// get one while this direction loses packets, which the client can't measure.
/// </summary>
internal sealed class ResponseStreams(LaneChoice choice)
{
    private int _open;

    /// <summary>How many the client allows at a time.</summary>
    public int Allowed { get; set; }

    /// <summary>Whether a small response should get a stream. It must never have to wait for one.</summary>
    public bool ShouldTakeSmallResponse() => choice.ShouldAvoidLanes() && Volatile.Read(ref _open) < Allowed / 2;

    /// <summary>Opens a stream, which counts until the client has acknowledged it.</summary>
    public async ValueTask<ITransportStream> OpenAsync(ITransportConnection connection, CancellationToken cancellationToken)
    {
        var closed = Task.CompletedTask;
        Interlocked.Increment(ref _open);
        try
        {
            var stream = await connection.OpenStreamAsync(TransportStreamDirection.Unidirectional, cancellationToken)
                .ConfigureAwait(false);
            closed = stream.WritesClosed;
            return stream;
        }
        finally
        {
            _ = ReleaseAsync(closed);
        }
    }

    private async Task ReleaseAsync(Task closed)
    {
        await closed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _open);
    }
}
