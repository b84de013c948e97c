using Nerdbank.MessagePack;

#pragma warning disable RPCNET036, RPCNET037 // The tests send what these warn of.

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

/// <summary>Each place in which a DateTime can travel.</summary>
public interface ICalendar
{
    Task<DateTime> Value(DateTime value, CancellationToken cancellationToken = default);

    Task<DateTime?> Optional(DateTime? value, DateTime other = default, CancellationToken cancellationToken = default);

    Task<Times> Members(Times value, CancellationToken cancellationToken = default);

    Task<LibraryTimes> Library(LibraryTimes value, CancellationToken cancellationToken = default);

    Task<AttributedTimes> Attributed(AttributedTimes value, CancellationToken cancellationToken = default);

    Task<JsonTimes> Json(JsonTimes value, CancellationToken cancellationToken = default);

    Task<DateTime[,]> Grid(DateTime[,] value, CancellationToken cancellationToken = default);

    Task<object> Untyped(DateTime value, CancellationToken cancellationToken = default);

    Task<DateTimeOffset> Offset(DateTimeOffset value, CancellationToken cancellationToken = default);

    IAsyncEnumerable<DateTime> Stream(IAsyncEnumerable<DateTime> values, CancellationToken cancellationToken = default);

    [RpcError<ClosedException>(RpcStatusCode.FailedPrecondition)]
    Task Fail(DateTime value, CancellationToken cancellationToken = default);
}

[RpcService("existing.Clock", PreserveDateTime = true)]
public interface IClockCalendar : ICalendar;

[RpcService("existing.Plain")]
public interface IPlainCalendar : ICalendar;

public sealed record Times(DateTime? One, DateTime[] Many, Dictionary<DateTime, List<DateTime>> Map);

public sealed record LibraryTimes(DateTime? One, DateTime[] Many, Dictionary<DateTime, List<DateTime>> Map) : WrittenByLibrary;

[MessagePack.MessagePackObject(keyAsPropertyName: true)]
public sealed record AttributedTimes(DateTime? One, DateTime[] Many, Dictionary<DateTime, List<DateTime>> Map);

[RpcJson]
public sealed record JsonTimes(DateTime? One, DateTime[] Many, Dictionary<DateTime, List<DateTime>> Map);

/// <summary>Nerdbank.MessagePack writes a type with callbacks.</summary>
public abstract record WrittenByLibrary : IMessagePackSerializationCallbacks
{
    public void OnBeforeSerialize()
    {
    }

    public void OnAfterSerialize()
    {
    }

    public void OnBeforeDeserialize()
    {
    }

    public void OnAfterDeserialize()
    {
    }
}

public sealed class ClosedException : Exception
{
    public DateTime Until { get; init; }
}

internal sealed class Calendar : IClockCalendar, IPlainCalendar
{
    public Task<DateTime> Value(DateTime value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<DateTime?> Optional(DateTime? value, DateTime other, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<Times> Members(Times value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<LibraryTimes> Library(LibraryTimes value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<AttributedTimes> Attributed(AttributedTimes value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<JsonTimes> Json(JsonTimes value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<DateTime[,]> Grid(DateTime[,] value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<object> Untyped(DateTime value, CancellationToken cancellationToken) => Task.FromResult<object>(value);

    public Task<DateTimeOffset> Offset(DateTimeOffset value, CancellationToken cancellationToken) => Task.FromResult(value);

    public IAsyncEnumerable<DateTime> Stream(IAsyncEnumerable<DateTime> values, CancellationToken cancellationToken) => values;

    public Task Fail(DateTime value, CancellationToken cancellationToken) => throw new ClosedException { Until = value };
}
