using PolyType;
using RpcNet.Core.Tests.Support;

namespace RpcNet.Core.Tests.Calls;

[GenerateShape]
public partial record Appointment(DateTime At, DateTime? Until);

[RpcService("tests.v1.Dates")]
public interface IDates
{
    ValueTask<DateTime> MoveAsync(DateTime at, TimeSpan by, CancellationToken cancellationToken = default);

    ValueTask<Appointment> MirrorAsync(Appointment appointment, CancellationToken cancellationToken = default);
}

public sealed class DateTests
{
    /// <summary>Dates from a database have no kind.</summary>
    [Fact]
    public async Task DateTime_OfUnspecifiedKind_KeepsItsClockTimeAndKind()
    {
        await using var fixture = await RpcFixture.StartAsync(services: static map => map.AddService<IDates>(new Dates()));
        var client = fixture.Channel.CreateClient<IDates>();
        var at = new DateTime(2026, 3, 29, 2, 30, 0);
        Assert.Equal(DateTimeKind.Unspecified, at.Kind);
        var moved = await Eventually.Soon(client.MoveAsync(at, TimeSpan.FromHours(1)));
        Assert.Equal((at.AddHours(1), DateTimeKind.Unspecified), (moved, moved.Kind));
        var mirrored = await Eventually.Soon(client.MirrorAsync(new Appointment(at, at)));
        Assert.Equal(new Appointment(at, at), mirrored);
    }

    [Fact]
    public async Task DateTime_Local_ArrivesAsTheSameMoment()
    {
        await using var fixture = await RpcFixture.StartAsync(services: static map => map.AddService<IDates>(new Dates()));
        var at = new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Local);
        var arrived = await Eventually.Soon(fixture.Channel.CreateClient<IDates>().MoveAsync(at, TimeSpan.Zero));
        Assert.Equal((at, DateTimeKind.Local), (arrived, arrived.Kind));
    }

    private sealed class Dates : IDates
    {
        public ValueTask<DateTime> MoveAsync(DateTime at, TimeSpan by, CancellationToken cancellationToken) => new(at + by);

        public ValueTask<Appointment> MirrorAsync(Appointment appointment, CancellationToken cancellationToken) => new(appointment);
    }
}
