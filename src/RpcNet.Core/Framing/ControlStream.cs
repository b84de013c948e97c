using System.Text;
using RpcNet.Queues;
using RpcNet.Transports;

namespace RpcNet.Framing;

/// <summary>This side's control stream. It begins with SETTINGS and can end with GOAWAY. Safe for concurrent use.</summary>
internal sealed class ControlStream(ITransportStream stream) : IAsyncDisposable
{
    private readonly SemaphoreSlim _writing = new(1, 1);

    public static async Task<ControlStream> OpenAsync(
        ITransportConnection connection, PeerSettings settings, CancellationToken cancellationToken)
    {
        var stream = await connection.OpenStreamAsync(TransportStreamDirection.Unidirectional, cancellationToken).ConfigureAwait(false);
        var control = new ControlStream(stream);
        using var buffer = new PooledBufferWriter();
        buffer.Advance(VarInt.Write(buffer.GetSpan(VarInt.MaxLength), StreamType.Control));
        using var payload = new PooledBufferWriter();
        settings.Write(payload);
        AppendFrame(buffer, FrameType.Settings, payload.WrittenSpan);
        await stream.WriteAsync(buffer.WrittenMemory, endStream: false, cancellationToken).ConfigureAwait(false);
        return control;
    }

    /// <summary>Asks the peer to make no new calls on this connection.</summary>
    public Task SendGoAwayAsync(string reason, CancellationToken cancellationToken) =>
        SendAsync(FrameType.GoAway, Encoding.UTF8.GetBytes(reason), cancellationToken);

    /// <summary>Tells the client which methods have concurrency limits now.</summary>
    public Task SendLimitsAsync(SlotSettings slots) => SendSettingsAsync(FrameType.Limits, PeerSettings.Default with { Slots = slots });

    /// <summary>Tells the client whether a health check of the server fails now.</summary>
    public async Task SendHealthAsync(Func<bool> readIsUnhealthy)
    {
        // Another sender may have passed this one with newer news. The last frame must be true.
        bool sent;
        do
        {
            sent = readIsUnhealthy();
            await SendSettingsAsync(FrameType.Health, PeerSettings.Default with { IsUnhealthy = sent }).ConfigureAwait(false);
        }
        while (sent != readIsUnhealthy());
    }

    private async Task SendSettingsAsync(FrameType type, PeerSettings settings)
    {
        using var payload = new PooledBufferWriter();
        settings.Write(payload);
        await SendAsync(type, payload.WrittenMemory, CancellationToken.None).ConfigureAwait(false);
    }

    private async Task SendAsync(FrameType type, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        using var buffer = new PooledBufferWriter();
        AppendFrame(buffer, type, payload.Span);
        await _writing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await stream.WriteAsync(buffer.WrittenMemory, endStream: false, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _writing.Release();
        }
    }

    public ValueTask DisposeAsync()
    {
        _writing.Dispose();
        return stream.DisposeAsync();
    }

    private static void AppendFrame(PooledBufferWriter buffer, FrameType type, ReadOnlySpan<byte> payload)
    {
        var header = FrameHeader.Create(type, FrameFlags.None, 0, payload.Length, 0, 0);
        header.Write(buffer.GetSpan(FrameHeader.Size));
        buffer.Advance(FrameHeader.Size);
        buffer.Write(payload);
    }
}
