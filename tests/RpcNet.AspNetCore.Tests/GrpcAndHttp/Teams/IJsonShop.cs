using System.Globalization;
using AspNetCore.Tests.GrpcAndHttp.Teams;
using OtherTeam;
using PolyType;

#pragma warning disable RPCNET033, RPCNET035, RPCNET039 // The tests send what these warn of.

[assembly: RpcJson(typeof(Price))]
[assembly: RpcJson(typeof(Size))]
[assembly: RpcJson(typeof(Review))]
[assembly: TypeShapeExtension(typeof(Weight), Marshaler = typeof(WeightAsText))]

namespace AspNetCore.Tests.GrpcAndHttp.Teams;

/// <summary>The methods of <see cref="IPlainShop"/>, in an assembly that gives their types other formats.</summary>
[RpcService("teams.Json")]
public interface IJsonShop
{
    Task<Price> Value(Price value, CancellationToken cancellationToken = default);

    Task<Order> Member(Order value, CancellationToken cancellationToken = default);

    Task<List<Price>> List(List<Price> value, CancellationToken cancellationToken = default);

    Task<Offer> Union(Offer value, CancellationToken cancellationToken = default);

    Task<Invoice> Callbacks(Invoice value, CancellationToken cancellationToken = default);

    Task<Weight> Surrogate(Weight value, CancellationToken cancellationToken = default);

    Task<Size> Attributed(Size value, CancellationToken cancellationToken = default);

    Task Several(int count, Price value, CancellationToken cancellationToken = default);

    Task Optional(Price value, int count = 1, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Price> Stream(IAsyncEnumerable<Price> values, CancellationToken cancellationToken = default);

    Task Validated(Review value, CancellationToken cancellationToken = default);

    [RpcError<TooCheapException>(RpcStatusCode.FailedPrecondition)]
    Task Fail(CancellationToken cancellationToken = default);
}

public sealed class WeightAsText : IMarshaler<Weight, string>
{
    public string? Marshal(Weight? value) => value?.Grams.ToString(CultureInfo.InvariantCulture);

    public Weight? Unmarshal(string? value) => value is null ? null : new(int.Parse(value, CultureInfo.InvariantCulture));
}

/// <summary>Registers a shape that has the marshaler.</summary>
[GenerateShapeFor<Weight>]
internal sealed partial class WeightShape;

internal sealed class Shop : IJsonShop, IPlainShop
{
    public Task<Price> Value(Price value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<Order> Member(Order value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<List<Price>> List(List<Price> value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<Offer> Union(Offer value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<Invoice> Callbacks(Invoice value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<Weight> Surrogate(Weight value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task<Size> Attributed(Size value, CancellationToken cancellationToken) => Task.FromResult(value);

    public Task Several(int count, Price value, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task Optional(Price value, int count, CancellationToken cancellationToken) => Task.CompletedTask;

    public IAsyncEnumerable<Price> Stream(IAsyncEnumerable<Price> values, CancellationToken cancellationToken) => values;

    public Task Validated(Review value, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task Fail(CancellationToken cancellationToken) => throw new TooCheapException { Least = new(5) };
}
