using PolyType;

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

/// <summary>Each place in which a message with a null member can travel. The server puts the argument into that member.</summary>
public interface IPeople
{
    Task<Person> Result(string? name, CancellationToken cancellationToken = default);

    Task<Team> Nested(string? name, CancellationToken cancellationToken = default);

    Task<Team> Collection(string? name, CancellationToken cancellationToken = default);

    Task<Badge> Struct(string? name, CancellationToken cancellationToken = default);

    Task<LibraryPerson> Library(string? name, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Person> Download(string? name, CancellationToken cancellationToken = default);

    Task<Person> Upload(IAsyncEnumerable<string?> names, CancellationToken cancellationToken = default);

    [RpcError<DuplicateException>(RpcStatusCode.AlreadyExists)]
    Task Fail(string? name, CancellationToken cancellationToken = default);

    Task<Team> Echo(Team value, CancellationToken cancellationToken = default);

    Task<int> Count(IAsyncEnumerable<Person> people, CancellationToken cancellationToken = default);

    Task<HarmlessNulls> Harmless(CancellationToken cancellationToken = default);
}

[RpcService("existing.Strict")]
public interface IStrictPeople : IPeople;

[RpcService("existing.Lenient", AllowNullMembers = true)]
public interface ILenientPeople : IPeople;

public sealed record Person(string Name);

/// <summary>A caller's own copy of <see cref="Person"/>.</summary>
public sealed record NullablePerson(string? Name);

public sealed record Team(List<Person> People);

public readonly record struct Badge(int Number, string Name);

public sealed record LibraryPerson(string Name) : WrittenByLibrary;

/// <summary>Nulls that every receiver accepts.</summary>
public sealed record HarmlessNulls(string? Declared, List<string> Items, Badge Default, MutablePerson Mutable, Nickname Converted);

public sealed class MutablePerson
{
    public string Name { get; set; } = null!;
}

[TypeShape(Marshaler = typeof(AsText))]
public sealed record Nickname(string Text)
{
    public sealed class AsText : IMarshaler<Nickname, string>
    {
        public string Marshal(Nickname? value) => value?.Text ?? "";

        public Nickname Unmarshal(string? value) => new(value ?? "");
    }
}

public sealed class DuplicateException : Exception
{
    public Person? Existing { get; init; }
}

internal sealed class People : IStrictPeople, ILenientPeople
{
    public Task<Person> Result(string? name, CancellationToken cancellationToken) => Task.FromResult(new Person(name!));

    /// <summary>The list is long enough to travel without its members' names.</summary>
    public Task<Team> Nested(string? name, CancellationToken cancellationToken) =>
        Task.FromResult(new Team([.. Enumerable.Repeat(new Person("a"), 40), new(name!)]));

    public Task<Team> Collection(string? name, CancellationToken cancellationToken) =>
        Task.FromResult(new Team(name is null ? null! : [new(name)]));

    public Task<Badge> Struct(string? name, CancellationToken cancellationToken) => Task.FromResult(new Badge(1, name!));

    public Task<LibraryPerson> Library(string? name, CancellationToken cancellationToken) => Task.FromResult(new LibraryPerson(name!));

    public IAsyncEnumerable<Person> Download(string? name, CancellationToken cancellationToken) =>
        new Person[] { new(name!), new("a") }.ToAsyncEnumerable();

    public async Task<Person> Upload(IAsyncEnumerable<string?> names, CancellationToken cancellationToken) =>
        new((await names.SingleAsync(cancellationToken))!);

    public Task Fail(string? name, CancellationToken cancellationToken) => throw new DuplicateException { Existing = new(name!) };

    public Task<Team> Echo(Team value, CancellationToken cancellationToken) => Task.FromResult(value);

    public async Task<int> Count(IAsyncEnumerable<Person> people, CancellationToken cancellationToken) =>
        await people.CountAsync(cancellationToken);

    public Task<HarmlessNulls> Harmless(CancellationToken cancellationToken) =>
        Task.FromResult(new HarmlessNulls(null, [null!], default, new(), null!));
}
