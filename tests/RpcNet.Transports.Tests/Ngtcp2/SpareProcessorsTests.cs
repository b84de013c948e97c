using Microsoft.Extensions.Time.Testing;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Tests.Ngtcp2;

public sealed class SpareProcessorsTests
{
    private const string TwoProcessors = "cpu  2 4 6 1100 100 0 0\ncpu0 1 2 3 400 50 0 0\ncpu1 1 2 3 700 50 0 0\nintr 1 2 3 4 5 6";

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
    [InlineData(TwoProcessors, new[] { 0, 1 }, 2, 12.0)]
    [InlineData(TwoProcessors, new[] { 1 }, 1, 7.5)]
    [InlineData(TwoProcessors, new[] { 12, 13 }, 2, 12.0)]
    [InlineData(TwoProcessors, new int[0], null, null)]
    [InlineData("cpu0 0 0 0 0 0 0 0", new[] { 0 }, null, null)]
    [InlineData("cpu0 1 2 3 18446744073709551615 0", new[] { 0 }, null, null)]
    [InlineData("cpu0 1 2 3 x 0", new[] { 0 }, null, null)]
    [InlineData("cpu0 1 2", new[] { 0 }, null, null)]
    [InlineData("", new[] { 0 }, null, null)]
    public void IdleTime_IsThatOfTheOwnProcessorsOrUnknown(string text, int[] affinity, int? processors, double? seconds)
    {
        var usage = MachineUsage.Parse(text.Split('\n'), [.. affinity], own: default);
        Assert.Equal((processors, seconds), (usage?.Processors, usage?.Idle.TotalSeconds));
    }

    [Fact]
    public void Usage_OfThisMachine_HasItsProcessors()
    {
        var tells = OperatingSystem.IsLinux() && File.ReadLines("/proc/stat").First().AsSpan().ContainsAnyInRange('1', '9');
        Assert.SkipUnless(tells, "This system doesn't tell its idle time.");
        Assert.InRange(MachineUsage.Read()?.Processors ?? 0, 1, Directory.GetDirectories("/sys/devices/system/cpu", "cpu*").Length);
    }
}
