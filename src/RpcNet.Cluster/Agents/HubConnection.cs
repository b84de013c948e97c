using RpcNet.Cluster.Links;
using RpcNet.Cluster.Membership;
using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>A connection of an agent or a caller that a hub has accepted.</summary>
internal sealed class HubConnection(ITransportConnection transport, Link control, int streams) : IAsyncDisposable
{
    public ITransportConnection Transport => transport;

    /// <summary>The first stream.</summary>
    public Link Control => control;

    /// <summary>The tunnels that a caller can still open. The caller synchronizes.</summary>
    public int FreeStreams { get; set; } = streams - 1;

    /// <exception cref="Exception">One for which <see cref="Link.IsFailure"/> holds.</exception>
    public static async Task<HubConnection> OpenAsync(
        ITransport engine, TransportConnectOptions options, Action<BinaryWriter> request, TimeProvider time, CancellationToken stop)
    {
        using var limit = new Deadline(options.HandshakeTimeout, time, stop);
        var transport = await CarriedEndPoint.ConnectAsync(engine, options, limit.Token).ConfigureAwait(false);
        try
        {
            var link = new Link(await transport.OpenStreamAsync(TransportStreamDirection.Bidirectional, limit.Token).ConfigureAwait(false));
            await link.WriteFieldsAsync(request, isLast: false, limit.Token).ConfigureAwait(false);
            using var answer = await link.ReadFieldsAsync(limit.Token).ConfigureAwait(false) ?? throw new EndOfStreamException();
            return answer.ReadString() is { Length: > 0 } refusal
                ? throw new IOException($"it refuses: {RpcText.ToPrintable(refusal)}")
                : new HubConnection(transport, link, answer.ReadInt32());
        }
        catch
        {
            await transport.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await transport.DisposeAsync().ConfigureAwait(false);
        await control.DisposeAsync().ConfigureAwait(false);
    }
}
