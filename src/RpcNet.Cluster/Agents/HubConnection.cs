using RpcNet.Cluster.Links;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Cluster.Agents;

/// <summary>A connection of an agent or a caller that a hub has accepted.</summary>
internal sealed class HubConnection(ITransportConnection transport, PauseTolerance pauses, Link control, int streams) : IAsyncDisposable
{
    private readonly int _maxTunnels = streams - 1;

    public ITransportConnection Transport => transport;

    /// <summary>The first stream.</summary>
    public Link Control => control;

    /// <summary>Whether the hub answers.</summary>
    public PeerStatus Status { get; } = PeerWatch.Of(transport)?.Status ?? new PeerStatus();

    /// <summary>The tunnels that a caller can still open. The caller synchronizes.</summary>
    public int FreeStreams { get; set; } = streams - 1;

    public bool HasTunnels => FreeStreams < _maxTunnels;

    /// <summary>Whether it only stays for its open tunnels.</summary>
    public bool IsReplaced { get; set; }

    /// <param name="lateFactor">How many times the handshake timeout a hub may take once its machine has answered.</param>
    /// <exception cref="Exception">One for which <see cref="Link.IsFailure"/> holds.</exception>
    public static async Task<HubConnection> OpenAsync(
        ITransport engine, TransportConnectOptions options, Action<BinaryWriter> request, TimeProvider time, CancellationToken stop,
        int lateFactor = 1)
    {
        using var limit = new ConnectLimit(options.EndPoint, options.HandshakeTimeout, lateFactor, onLate: null, time, stop);
        options.DefersIdleTimeout = true;
        var transport = await ConnectAsync(engine, options, limit).ConfigureAwait(false);
        var pauses = new PauseTolerance(transport, options.PauseTimeout, time);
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

    /// <summary>Tries to make another connection for as long as this one is silent.</summary>
    /// <returns>Null if the hub has answered first.</returns>
    /// <exception cref="Exception">One for which <see cref="Link.IsFailure"/> holds.</exception>
    public async Task<HubConnection?> BypassAsync(Func<CancellationToken, Task<HubConnection>> connect, CancellationToken stop)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var heard = Status.WhenHeardAsync(decided.Token);
        var connecting = connect(decided.Token);
        await Task.WhenAny(heard, connecting).ConfigureAwait(false);
        await decided.CancelAsync().ConfigureAwait(false);
        try
        {
            var added = await connecting.ConfigureAwait(false);
            pauses.CheckTether();
            return added;
        }
        catch (Exception e) when (Link.IsFailure(e) && heard.IsCompletedSuccessfully)
        {
            return null;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await transport.DisposeAsync().ConfigureAwait(false);
        await pauses.DisposeAsync().ConfigureAwait(false);
        await control.DisposeAsync().ConfigureAwait(false);
    }

    private static async Task<ITransportConnection> ConnectAsync(ITransport engine, TransportConnectOptions options, ConnectLimit limit)
    {
        var first = await limit.ConnectAsync(engine, options).ConfigureAwait(false);
        if (await QuicAndTcpTransport.FindSaferAsync(engine, first, serverAddress: null, options, limit.Token).ConfigureAwait(false)
            is not { } safer)
        {
            return first;
        }

        await first.DisposeAsync().ConfigureAwait(false);
        return safer;
    }
}
