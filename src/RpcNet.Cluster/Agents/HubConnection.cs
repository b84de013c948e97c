using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Cluster.Agents;

/// <summary>A connection of an agent or a caller that a hub has accepted.</summary>
internal sealed class HubConnection(ITransportConnection transport, PauseTolerance pauses, Link control, int streams) : IAsyncDisposable
{
    public ITransportConnection Transport => transport;

    /// <summary>The first stream.</summary>
    public Link Control => control;

    /// <summary>The tunnels that a caller can still open. The caller synchronizes.</summary>
    public int FreeStreams { get; set; } = streams - 1;

    /// <summary>Whether it only stays for its open tunnels.</summary>
    public bool IsReplaced { get; set; }

    /// <exception cref="Exception">One for which <see cref="Link.IsFailure"/> holds.</exception>
    public static async Task<HubConnection> OpenAsync(
        ITransport engine, TransportConnectOptions options, Action<BinaryWriter> request, TimeProvider time, CancellationToken stop)
    {
        using var limit = new Deadline(options.HandshakeTimeout, time, stop);
        options.DefersIdleTimeout = true;
        var transport = await CarriedEndPoint.ConnectAsync(engine, options, limit.Token).ConfigureAwait(false);

        // This side outlives its own pauses, but a paused hub would hold up the calls of many agents.
        var patience = options.PauseTimeout > TimeSpan.Zero ? 1.01 * options.IdleTimeout : options.PauseTimeout;
        var pauses = new PauseTolerance(transport, patience, time);
        try
        {
            var link = new Link(await transport.OpenStreamAsync(TransportStreamDirection.Bidirectional, limit.Token).ConfigureAwait(false));
            await link.WriteFieldsAsync(Write, isLast: false, limit.Token).ConfigureAwait(false);
            using var answer = await link.ReadFieldsAsync(limit.Token).ConfigureAwait(false) ?? throw new EndOfStreamException();
            var streams = answer.ReadString() is { Length: > 0 } refusal
                ? throw new IOException($"it refuses: {RpcText.ToPrintable(refusal)}")
                : answer.ReadInt32();
            await pauses.AttachAsync(new(answer.ReadInt32(), answer.ReadInt64(), answer.ReadInt32()), limit.Token).ConfigureAwait(false);
            return new HubConnection(transport, pauses, link, streams);
        }
        catch
        {
            await transport.DisposeAsync().ConfigureAwait(false);
            await pauses.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        void Write(BinaryWriter writer)
        {
            writer.Write(pauses.Settings.IdleMilliseconds);
            request(writer);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await transport.DisposeAsync().ConfigureAwait(false);
        await pauses.DisposeAsync().ConfigureAwait(false);
        await control.DisposeAsync().ConfigureAwait(false);
    }
}
