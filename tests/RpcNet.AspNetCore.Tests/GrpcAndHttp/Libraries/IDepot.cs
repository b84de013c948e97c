using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using AspNetCore.Tests.GrpcAndHttp.Libraries;
using Google.Protobuf;
using Microsoft.AspNetCore.Mvc;

#pragma warning disable RPCNET030, RPCNET033, RPCNET036, RPCNET039 // The tests send what these warn of.

[assembly: RpcJson(typeof(AsJson<>))]

namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

[RpcService("doors.v1.Depot")]
public interface IDepot
{
    Task<Parcel> Protobuf(Parcel value, CancellationToken cancellationToken);

    Task<Waybill> Json(Waybill value, CancellationToken cancellationToken);

    Task<object?> Untyped(object? value, CancellationToken cancellationToken);

    [RpcError<LostException>(RpcStatusCode.NotFound)]
    Task Fail(CancellationToken cancellationToken);
}

/// <summary>Gives more types their codecs.</summary>
[RpcService("doors.v1.Unserved")]
public interface IUnserved
{
    Task Protobuf(WithBytes a, WithMap b, WithOneof c, WithOptional d, WithInner e, ByteString f, CancellationToken cancellationToken);

    Task Json(AsJson<Sealed> a, AsJson<Counter> b, AsJson<Waybill> c, AsJson<(int, string)> d, CancellationToken cancellationToken);

    Task Untyped(ProblemDetails a, dynamic b, CancellationToken cancellationToken);
}

public sealed record AsJson<T>(T Value);

public record Waybill([property: Range(1, 9)] long ItemCount);

public sealed record ExpressWaybill(int Hours) : Waybill(1);

public readonly struct Sealed(int state)
{
    public int Open() => state;
}

public sealed class Counter
{
    public int Count { get; internal set; }
}

public sealed class LostException : Exception
{
    public WithOneof? Parcel { get; init; }

    public Waybill? Waybill { get; init; }

    public object? Detail { get; init; }
}

[RpcJson, JsonSerializable(typeof(Waybill))]
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
internal sealed partial class DepotJson : JsonSerializerContext;

internal sealed class Depot : IDepot
{
    public Task<Parcel> Protobuf(Parcel value, CancellationToken cancellationToken) =>
        Task.FromResult(value.Y == "full" ? ProtobufTests.Full : value.Equals(ProtobufTests.Full) ? new() { Y = "equal" } : value);

    public Task<Waybill> Json(Waybill value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<object?> Untyped(object? value, CancellationToken cancellationToken) => Task.FromResult($"{value}" == "typed"
        ? new Dictionary<string, object?> { ["a"] = new List<DateOnly> { new(2020, 1, 2) }, ["b"] = new object?[] { 1, null, 1.5f } }
        : value);

    public Task Fail(CancellationToken cancellationToken) =>
        throw new LostException { Parcel = new() { Second = 0 }, Waybill = new(2), Detail = (short)3 };
}
