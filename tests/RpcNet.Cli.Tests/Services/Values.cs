using System.Numerics;
using System.Text.Json;

namespace RpcNet.Cli.Tests.Services;

public enum Colour
{
    Red,
    Green,
    Blue,
    Black,
}

[Flags]
public enum Rights
{
    None = 0,
    Read = 1,
    Write = 2,
}

/// <summary>Each kind of value that has a reader. All are optional, so that a test gives one.</summary>
public sealed record Values(
    int? Count = null,
    long? Id = null,
    ulong? Size = null,
    BigInteger? Big = null,
    float? Ratio = null,
    double? Weight = null,
    Half? Half = null,
    decimal? Price = null,
    DateTime? Time = null,
    DateTimeOffset? Moment = null,
    DateOnly? Day = null,
    TimeOnly? Clock = null,
    TimeSpan? Duration = null,
    Colour? Colour = null,
    Rights? Rights = null,
    string? Text = null,
    Dictionary<int, int>? ByNumber = null,
    Dictionary<Colour, int>? ByColour = null,
    Dictionary<string, int>? ByName = null,
    JsonElement? Extra = null);

public sealed record Filter(bool? Archived = true, int Page = 5)
{
    public string? Order { get; init; } = "name";
}

[RpcService("tests.v1.Values")]
public interface IValues
{
    ValueTask<Values> EchoAsync(Values values, CancellationToken cancellationToken = default);

    ValueTask<string> PurgeAsync(string name, bool? dryRun = true, int limit = 10, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> WatchAsync(bool? dryRun = true, int limit = 10, CancellationToken cancellationToken = default);

    ValueTask<string> CollectAsync(IAsyncEnumerable<Values> items, bool? dryRun = true, int limit = 10, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ChatAsync(IAsyncEnumerable<Values> items, bool? dryRun = true, int limit = 10, CancellationToken cancellationToken = default);

    ValueTask<string> SearchAsync(Filter? filter = null, CancellationToken cancellationToken = default);

    ValueTask<string> RepeatAsync(int length, CancellationToken cancellationToken = default);

    ValueTask FailAsync(byte[] details, CancellationToken cancellationToken = default);
}

internal sealed class ValuesService(IRpcContextAccessor calls) : IValues
{
    public ValueTask<Values> EchoAsync(Values values, CancellationToken cancellationToken) => new(values);

    public ValueTask<string> PurgeAsync(string name, bool? dryRun, int limit, CancellationToken cancellationToken) => new($"{name} {dryRun} {limit}");

    public IAsyncEnumerable<string> WatchAsync(bool? dryRun, int limit, CancellationToken cancellationToken) => AsyncEnumerable.Repeat($"{dryRun} {limit}", 1);

    public ValueTask<string> CollectAsync(IAsyncEnumerable<Values> items, bool? dryRun, int limit, CancellationToken cancellationToken) =>
        ChatAsync(items, dryRun, limit, cancellationToken).LastAsync(cancellationToken);

    public IAsyncEnumerable<string> ChatAsync(IAsyncEnumerable<Values> items, bool? dryRun, int limit, CancellationToken cancellationToken) =>
        items.Select(item => $"{item.Text} {dryRun} {limit}");

    public ValueTask<string> SearchAsync(Filter? filter, CancellationToken cancellationToken) => new(filter is null ? "all" : $"{filter.Archived} {filter.Page} {filter.Order}");

    public ValueTask<string> RepeatAsync(int length, CancellationToken cancellationToken) => new(new string('x', length));

    public ValueTask FailAsync(byte[] details, CancellationToken cancellationToken) => throw new RpcFaultException(RpcStatusCode.Aborted, "No.", details)
    {
        Trailers = { { "retry-after", "5" }, { "key-bin", calls.Context!.RequestMetadata.TryGet("key-bin", out var key) ? key.Bytes : default } },
    };
}
