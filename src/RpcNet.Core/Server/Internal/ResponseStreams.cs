using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>
/// The streams on which a server answers calls that came in a lane. Large responses always need one. Small responses
/// get one while this direction loses packets, which the client can't measure.
/// </summary>
/// <param name="allowed">How many the client allows at a time.</param>
internal sealed class ResponseStreams(ITransportConnection connection, int allowed, TimeProvider time)
{
    private readonly LaneChoice _choice = new(connection as IMeasuredPath, time);
    private int _open;

    /// <summary>Whether a small response should get a stream. It must never have to wait for one.</summary>
    public bool ShouldTakeSmallResponse() => _choice.ShouldAvoidLanes() && Volatile.Read(ref _open) < allowed / 2;

    /// <summary>Opens a stream, which counts until the client has acknowledged it.</summary>
    public async ValueTask<ITransportStream> OpenAsync(CancellationToken cancellationToken)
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
