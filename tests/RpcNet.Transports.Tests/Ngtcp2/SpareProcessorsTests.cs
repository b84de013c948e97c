using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

public sealed class SpareProcessorsTests
{
    [Theory]
    [InlineData(2, 2, 0.75, 1, 1, 0.75)] // A light client runs beside the server.
    [InlineData(2, 2, 0, 1.75, 1, 0.75)] // The same, while the pool uses what was idle.
    [InlineData(2, 2, 0, 0.5, 1, 0)] // Other processes fill the machine.
    [InlineData(16, 16, 0, 16, 16, 0)] // Each processor has a busy I/O thread.
    [InlineData(16, 16, 12, 4, 4, 3)]
    [InlineData(2, 64, 40, 1, 1, 1)] // A container's limit counts, not the idle machine around it.
    [InlineData(1, 64, 40, 1, 1, 0)]
    [InlineData(16, 2, 0, 1, 1, 14)]
    public void Spare_IsWhatOtherProcessesAndTheIoThreadsLeave(int limit, int machine, double idle, double own, int threads, double expected)
    {
        var time = new FakeTimeProvider();
        var began = time.GetTimestamp();
        var spare = new SpareProcessors(limit, time, () => new(machine, idle * time.GetElapsedTime(began), own * time.GetElapsedTime(began)));
        var readers = Enumerable.Range(0, threads).Select(_ => spare.CreateReader()).ToList();
        for (var step = 0; step < 12; step++)
        {
            time.Advance(SpareProcessors.Period / 4);
            readers.ForEach(static read => read());
        }

        Assert.All(readers, read => Assert.Equal(expected, read(), precision: 3));
    }

    [Fact]
    public void Spare_WhereTheSystemDoesNotTell_IsAllOtherProcessors()
    {
        var time = new FakeTimeProvider();
        var read = new SpareProcessors(8, time, static () => null).CreateReader();
        time.Advance(SpareProcessors.Period);
        Assert.Equal(7, read());
    }

    [Theory]
    [InlineData("350735.47 234388.50\n", 234388.5)]
    [InlineData("12.00 0.00\n", null)]
    [InlineData("12.00 184467440737095516.15\n", null)]
    [InlineData("12.00 NaN\n", null)]
    [InlineData("12.00", null)]
    [InlineData("", null)]
    public void IdleTime_IsReadOrUnknown(string uptime, double? seconds) => Assert.Equal(seconds, MachineUsage.Parse(uptime)?.TotalSeconds);

    [Fact]
    public void Usage_OfThisMachine_HasItsProcessors()
    {
        var usage = MachineUsage.Read();
        Assert.SkipWhen(usage is null, "This system doesn't tell its idle time.");
        Assert.InRange(usage.Value.Processors, 1, Directory.GetDirectories("/sys/devices/system/cpu", "cpu*").Length);
    }
}
