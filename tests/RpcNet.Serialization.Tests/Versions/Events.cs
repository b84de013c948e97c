using System.Text.Json.Serialization;
using MessagePack;
using PolyType;

namespace RpcNet.Serialization.Tests.Versions.Events;

/// <summary>Makes the build generate the codecs. Each New type is a later version of the types before it.</summary>
[RpcService("tests.Events")]
public interface IEvents
{
    Task Concrete(Plain a, Strict b, Tolerant c, NewConcrete d, Batch<Tolerant> e, Batch<NewConcrete> f, CancellationToken cancellationToken);

    Task Abstract(Closed a, Open b, NewAbstract c, Batch<Open> d, Batch<NewAbstract> e, CancellationToken cancellationToken);

    Task Packed(IClosedUnion a, OpenUnion b, INewUnion c, CancellationToken cancellationToken);
}

// Two versions of one service.
#pragma warning disable RPCNET018

[RpcService("tests.Feed")]
public interface IFeed
{
    IAsyncEnumerable<Batch<Open>> Watch(CancellationToken cancellationToken);

    Task<Batch<Tolerant>> Copy(Batch<Tolerant> batch, CancellationToken cancellationToken);
}

[RpcService("tests.Feed")]
public interface INewFeed
{
    IAsyncEnumerable<Batch<NewAbstract>> Watch(CancellationToken cancellationToken);

    Task<Batch<NewConcrete>> Copy(Batch<NewConcrete> batch, CancellationToken cancellationToken);
}

public sealed record Batch<T>(List<T> Items, int After);

public sealed record Plain(int Id);

[JsonDerivedType(typeof(StrictPaid), "paid")]
public record Strict(int Id);

public sealed record StrictPaid(int Id, int Sum) : Strict(Id);

[JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true)]
[JsonDerivedType(typeof(TolerantPaid), "paid")]
public record Tolerant(int Id, Tolerant? Cause = null);

public sealed record TolerantPaid(int Id, int Sum) : Tolerant(Id);

[JsonDerivedType(typeof(NewPaid), "paid")]
[JsonDerivedType(typeof(NewRefunded), 0)]
public record NewConcrete(int Id, NewConcrete? Cause = null);

public sealed record NewPaid(int Id, int Sum) : NewConcrete(Id);

public sealed record NewRefunded(int Id, int Sum) : NewConcrete(Id);

[DerivedTypeShape(typeof(ClosedStarted), Name = "started")]
public abstract record Closed(int Id);

public sealed record ClosedStarted(int Id) : Closed(Id);

[RpcFallbackType(typeof(Unknown))]
[JsonDerivedType(typeof(OpenStarted), "started")]
public abstract record Open(int Id);

public sealed record OpenStarted(int Id) : Open(Id);

public sealed record Unknown(int Id) : Open(Id);

[DerivedTypeShape(typeof(NewPaused), Tag = 0)]
[DerivedTypeShape(typeof(NewStarted), Name = "started")]
[DerivedTypeShape(typeof(NewEnded), Name = "ended")]
public abstract record NewAbstract(int Id);

public sealed record NewStarted(int Id) : NewAbstract(Id);

public sealed record NewPaused(int Id, string Reason) : NewAbstract(Id);

[DerivedTypeShape(typeof(NewFailed))]
public abstract record NewEnded(int Id) : NewAbstract(Id);

public sealed record NewFailed(int Id, string Reason) : NewEnded(Id);

[Union(0, typeof(First))]
public interface IClosedUnion;

[RpcFallbackType(typeof(Other))]
[Union(0, typeof(First))]
[Union(9, typeof(Other))]
public abstract record OpenUnion([property: Key(0)] int Id);

[Union(0, typeof(First))]
[Union(1, typeof(Second))]
public interface INewUnion;

[MessagePackObject]
public sealed record First(int Id) : OpenUnion(Id), IClosedUnion, INewUnion;

[MessagePackObject]
public sealed record Second([property: Key(0)] int Id, [property: Key(1)] string Text) : INewUnion;

[MessagePackObject]
public sealed record Other(int Id) : OpenUnion(Id);
