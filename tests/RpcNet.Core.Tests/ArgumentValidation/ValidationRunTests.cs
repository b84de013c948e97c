using System.Collections.Frozen;
using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using RpcNet.ArgumentValidation;

namespace RpcNet.Core.Tests.ArgumentValidation;

/// <summary>A rule counts wherever it's written, and wherever its object is.</summary>
public sealed class ValidationRunTests
{
    private static readonly Func<int, object>[] Rules =
    [
        static n => new Positional(n),
        static n => new Derived(n),
        static n => new OnProperty(n),
        static n => new OnBackingField(n),
        static n => new OnField { N = n },
        static n => new OnInterface(n),
        static n => new OnBuddy(n),
        static n => new Overriding { N = n },
        static n => new Whole(n),
        static n => new OnType(n),
        static n => new Compared(n, 1),
        static n => new AsyncMember(n),
        static n => new AsyncWhole(n),
        static n => new AsyncOnType(n),
    ];

    private static readonly (string Path, Func<object, object> Wrap)[] Places =
    [
        ("", static v => v),
        (".Value", static v => new Box<object>(v)),
        ("[1]", static v => new[] { null, v }),
        ("[0]", static v => new[,] { { v } }),
        ("[0]", static v => new HashSet<object> { v }),
        ("[0]", static v => ImmutableArray.Create(v)),
        ("[0]", static v => new ReadOnlyMemory<object>([v])),
        ("[0]", static v => new Bag { v }),
        ("[k]", static v => new Dictionary<string, object> { ["k"] = v }),
        ("[7]", static v => new Dictionary<int, object> { [7] = v }.ToFrozenDictionary()),
        (".Item1.Key", static v => Tuple.Create(KeyValuePair.Create(v, 1))),
        (".Item2", static v => (default(ImmutableArray<object>), v)),
        (".Items[0]", static v => new Encapsulated(v)),
    ];

    private readonly RuleCatalog _catalog = new([], isTrimmed: false);

    private interface IHasRule
    {
        [Range(1, 9)]
        int N { get; }
    }

    [Fact]
    public Task EveryRule_InEveryPlace_IsCheckedOnce() => Assert.AllAsync(
        from rule in Rules from outer in Places from inner in Places select (rule, outer, inner),
        async c =>
        {
            Assert.Null(await ValidateAsync(c.outer.Wrap(c.inner.Wrap(c.rule(1)))));
            var (path, messages) = Assert.Single((await ValidateAsync(c.outer.Wrap(c.inner.Wrap(c.rule(0)))))!.ValidationErrors);
            Assert.Equal(($"a{c.outer.Path}{c.inner.Path}.N", 1), (path, messages.Length));
        });

    [Fact]
    public async Task CyclesAndComputedAndIgnoredMembers_AreNotFollowed()
    {
        var node = new Node();
        node.Next = node;

        Assert.Equal("a.Name: The Full name field is required.", (await ValidateAsync(node))?.Message);
    }

    [Fact]
    public async Task TrimmedApplication_TypeThatNoContractKeeps_IsRefused()
    {
        var run = new ValidationRun(new RuleCatalog([], isTrimmed: true), services: null);

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            async () => await run.ValidateAsync(new("a", []), new[] { new Positional(1) }, null));
        Assert.Contains("trimming", refusal.Message);
        Assert.False(RuleCatalog.IsApplicationTrimmed);
    }

    private async Task<RpcFaultException?> ValidateAsync(object value)
    {
        var run = new ValidationRun(_catalog, services: null);
        await run.ValidateAsync(new("a", []), value, index: null);
        return run.CreateFault(mayHaveExecuted: false);
    }

    [CustomValidation(typeof(OnType), nameof(Check))]
    public sealed record OnType(int N)
    {
        public static ValidationResult? Check(OnType value) => value.N > 0 ? null : new("Too small.", [nameof(N)]);
    }

    private record Positional([Range(1, 9)] int N);

    private sealed record Derived(int N) : Positional(N);

    private readonly record struct OnProperty([property: Range(1, 9)] int N);

    private sealed record OnBackingField([field: Range(1, 9)] int N);

    private sealed record OnInterface(int N) : IHasRule;

    [MetadataType(typeof(OnField))]
    private sealed record OnBuddy(int N);

    private sealed record Compared([property: Compare("Other")] int N, int Other);

    private sealed record AsyncMember([PositiveAsync] int N);

    [PositiveAsync]
    private sealed record AsyncOnType(int N);

    /// <summary>The compiler asks for a synchronous method too, and authors often let it accept everything.</summary>
    private sealed class PositiveAsyncAttribute : AsyncValidationAttribute
    {
        protected override ValidationResult? IsValid(object? value, ValidationContext context) => ValidationResult.Success;

        protected override async Task<ValidationResult?> IsValidAsync(object? value, ValidationContext context, CancellationToken token)
        {
            await Task.Yield();
            return value is 0 or AsyncOnType { N: 0 } ? new("Too small.", ["N"]) : ValidationResult.Success;
        }
    }

    private sealed record AsyncWhole(int N) : IAsyncValidatableObject
    {
        public IEnumerable<ValidationResult> Validate(ValidationContext context) => throw new NotSupportedException();

        public async IAsyncEnumerable<ValidationResult> ValidateAsync(
            ValidationContext context, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            await Task.Yield();
            yield return N > 0 ? ValidationResult.Success! : new("Too small.", [nameof(N)]);
        }
    }

    private sealed record Box<T>(T Value);

    private sealed class Bag : List<object>;

    private sealed class OnField
    {
        [Range(1, 9)]
        public int N;
    }

    private class Overridden
    {
        [Range(1, 9)]
        public virtual int N { get; set; }
    }

    private sealed class Overriding : Overridden
    {
        public override int N { get; set; }
    }

    private readonly record struct Whole(int N) : IValidatableObject
    {
        IEnumerable<ValidationResult> IValidatableObject.Validate(ValidationContext context) => [N > 0 ? ValidationResult.Success! : new("Too small.", [nameof(N)])];
    }

    private sealed class Encapsulated(object first)
    {
        private readonly List<object> _items = [first];

        public IReadOnlyList<object> Items => _items.AsReadOnly();
    }

    private sealed class Node
    {
        private readonly object _gate = new();
        private Node? _next;

        [Range(0, 9)]
        public int Length => Name!.Length;

        [Required, Display(Name = "Full name")]
        public string? Name { get; set; }

        public Node? Next { get => _next; set => _next = value; }

        public Node Copy => new() { Name = _gate.ToString() };

        [IgnoreDataMember, Required]
        public string? Local { get; set; }
    }
}
