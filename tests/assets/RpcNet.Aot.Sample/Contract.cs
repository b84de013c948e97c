namespace RpcNet.Aot.Sample;

public enum Unit
{
    Celsius,
    Kelvin,
}

public record Reading(Guid Id, DateTime At, Unit Unit, decimal Value, List<string> Tags, Dictionary<string, int>? Counts = null);

public sealed record Page<T>(IReadOnlyList<T> Items)
{
    public required (int First, int Total) Range { get; init; }
}

public abstract class Device<TId>(TId id)
    where TId : struct
{
    public TId Id { get; } = id;
}

public sealed class Sensor : Device<Guid>
{
    private readonly List<float[]> _samples = [];

    private Sensor()
        : base(Guid.NewGuid())
    {
    }

    public IReadOnlyList<float[]> Samples => _samples;

    public System.Text.Json.Nodes.JsonObject? Settings { get; private set; }

    public Dictionary<DateOnly, int[,]> Grids { get; init; } = [];

    public static Sensor Create() => new() { _samples = { new[] { 1f } }, Settings = new() { ["gain"] = 1.10m }, Grids = { [default] = new[,] { { 7 } } } };
}

[RpcService("aot.v1.Readings")]
public interface IReadings
{
    ValueTask<Reading> StampAsync(Reading reading, string tag, CancellationToken cancellationToken = default);

    Task<Page<Sensor>> PageAsync(List<Sensor> sensors, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Reading> RepeatAsync(Reading reading, int count, CancellationToken cancellationToken = default);

    ValueTask<decimal> SumAsync(IAsyncEnumerable<Reading> readings, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Reading> ScaleAsync(int factor, IAsyncEnumerable<Reading> readings, CancellationToken cancellationToken = default);

    ValueTask<Reading> FailAsync(string message, CancellationToken cancellationToken = default);
}
