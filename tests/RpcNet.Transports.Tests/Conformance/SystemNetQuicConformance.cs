using System.Reflection;

namespace RpcNet.Transports.Tests.Conformance;

[Tier(Tier.CI)]
public sealed class SystemNetQuicConformance : TransportConformance
{
    protected override string Engine => "SystemNetQuic";

    protected override string? UnsupportedReason => SystemNetQuicTransport.UnsupportedReason;

    protected override string? ProcessEngine => "SystemNetQuic";

    /// <summary>QuicStream stores data and then signals it. The test sends the signal as if a read had come in between.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Read_AfterALateSignalForDataThatWasRead_CanBeCancelled(bool isWaiting)
    {
        var pair = await ConnectPairAsync();
        await using var stream = await pair.Client.OpenStreamAsync(TransportStreamDirection.Bidirectional, Limit);
        var signal = GetField(GetField(stream, "_native"), "_receiveTcs");
        using var cancellation = new CancellationTokenSource();
        var reading = isWaiting ? ReadAsync() : null;

        signal.GetType().GetMethod("TrySetResult")!.Invoke(signal, [false]);
        reading ??= ReadAsync();
        cancellation.CancelAfter(100);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading.WaitAsync(TimeSpan.FromSeconds(10)));

        Task ReadAsync() => stream.ReadAsync(new byte[1], cancellation.Token).AsTask();

        static object GetField(object owner, string name) =>
            owner.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(owner)!;
    }

    protected override ITransport CreateTransport() => new SystemNetQuicTransport();
}
