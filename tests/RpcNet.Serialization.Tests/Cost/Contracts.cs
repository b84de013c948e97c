using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.ComponentModel;
using MessagePack;
using Nerdbank.MessagePack;
using PolyType;

namespace RpcNet.Serialization.Tests.Cost;

[RpcService("cost")]
public interface ICost
{
    Task SendAsync(AllForms all, CancellationToken cancellationToken);

    Task SendShapedAsync(ShapedList list, ShapedMap map, ShapedSet set, CancellationToken cancellationToken);
}

public sealed class AllForms
{
    public CountedKey[]? Array { get; set; }
    public List<CountedKey>? List { get; set; }
    public IList<CountedKey>? IList { get; set; }
    public ICollection<CountedKey>? ICollection { get; set; }
    public IEnumerable<CountedKey>? IEnumerable { get; set; }
    public IReadOnlyCollection<CountedKey>? IReadOnlyCollection { get; set; }
    public IReadOnlyList<CountedKey>? IReadOnlyList { get; set; }
    public LinkedList<CountedKey>? LinkedList { get; set; }
    public Collection<CountedKey>? Collection { get; set; }
    public ObservableCollection<CountedKey>? ObservableCollection { get; set; }
    public BindingList<CountedKey>? BindingList { get; set; }
    public Queue<CountedKey>? Queue { get; set; }
    public Stack<CountedKey>? Stack { get; set; }
    public ConcurrentQueue<CountedKey>? ConcurrentQueue { get; set; }
    public ConcurrentStack<CountedKey>? ConcurrentStack { get; set; }
    public ConcurrentBag<CountedKey>? ConcurrentBag { get; set; }
    public IProducerConsumerCollection<CountedKey>? IProducerConsumerCollection { get; set; }
    public Memory<CountedKey>? Memory { get; set; }
    public ReadOnlyMemory<CountedKey>? ReadOnlyMemory { get; set; }
    public ArraySegment<CountedKey>? ArraySegment { get; set; }
    public ReadOnlyCollection<CountedKey>? ReadOnlyCollection { get; set; }
    public ReadOnlyObservableCollection<CountedKey>? ReadOnlyObservableCollection { get; set; }
    public ImmutableArray<CountedKey>? ImmutableArray { get; set; }
    public ImmutableList<CountedKey>? ImmutableList { get; set; }
    public IImmutableList<CountedKey>? IImmutableList { get; set; }
    public ImmutableQueue<CountedKey>? ImmutableQueue { get; set; }
    public IImmutableQueue<CountedKey>? IImmutableQueue { get; set; }
    public ImmutableStack<CountedKey>? ImmutableStack { get; set; }
    public IImmutableStack<CountedKey>? IImmutableStack { get; set; }
    public HashSet<CountedKey>? HashSet { get; set; }
    public ISet<CountedKey>? ISet { get; set; }
    public IReadOnlySet<CountedKey>? IReadOnlySet { get; set; }
    public ReadOnlySet<CountedKey>? ReadOnlySet { get; set; }
    public FrozenSet<CountedKey>? FrozenSet { get; set; }
    public ImmutableHashSet<CountedKey>? ImmutableHashSet { get; set; }
    public IImmutableSet<CountedKey>? IImmutableSet { get; set; }
    public SortedSet<CountedKey>? SortedSet { get; set; }
    public ImmutableSortedSet<CountedKey>? ImmutableSortedSet { get; set; }
    public Dictionary<CountedKey, int>? Dictionary { get; set; }
    public IDictionary<CountedKey, int>? IDictionary { get; set; }
    public IReadOnlyDictionary<CountedKey, int>? IReadOnlyDictionary { get; set; }
    public ReadOnlyDictionary<CountedKey, int>? ReadOnlyDictionary { get; set; }
    public FrozenDictionary<CountedKey, int>? FrozenDictionary { get; set; }
    public ConcurrentDictionary<CountedKey, int>? ConcurrentDictionary { get; set; }
    public OrderedDictionary<CountedKey, int>? OrderedDictionary { get; set; }
    public ImmutableDictionary<CountedKey, int>? ImmutableDictionary { get; set; }
    public IImmutableDictionary<CountedKey, int>? IImmutableDictionary { get; set; }
    public SortedDictionary<CountedKey, int>? SortedDictionary { get; set; }
    public SortedList<CountedKey, int>? SortedList { get; set; }
    public ImmutableSortedDictionary<CountedKey, int>? ImmutableSortedDictionary { get; set; }

    public ISet<CountedKey> FilledSet { get; } = new HashSet<CountedKey>();
    public ICollection<CountedKey> FilledCollection { get; } = new HashSet<CountedKey>();
    public SortedSet<CountedKey> FilledSortedSet { get; } = [];
    public IDictionary<CountedKey, int> FilledDictionary { get; } = new Dictionary<CountedKey, int>();
    public OrderedDictionary<CountedKey, int> FilledOrderedDictionary { get; } = [];
    public ConcurrentDictionary<CountedKey, int> FilledConcurrentDictionary { get; } = [];
    public SortedList<CountedKey, int> FilledSortedList { get; } = [];
    public IDictionary<CountedKey, int> HiddenSortedList { get; } = new SortedList<CountedKey, int>();

    public SortedList<long, int> InitializedSortedList { get; set; } = new(new CountingComparer());
    public Dictionary<long, int> InitializedDictionary { get; set; } = new(new CountingComparer());

    [UseComparer(typeof(CountingComparer))]
    public SortedList<long, int>? ComparedSortedList { get; set; }

    [UseComparer(typeof(CountingComparer))]
    public HashSet<long>? ComparedSet { get; set; }

    [UseComparer(typeof(CountingComparer))]
    public OrderedDictionary<long, int>? ComparedOrderedDictionary { get; set; }

    public DerivedSortedList<int>? DerivedSortedList { get; set; }
    public DerivedMap<int>? DerivedMap { get; set; }
    public DerivedSet? DerivedSet { get; set; }
}

#pragma warning disable MsgPack003 // The analyzer doesn't know that derived collections get formatters at run time.
[MessagePackObject(keyAsPropertyName: true)]
public sealed class AttributedForms
{
    public SortedList<CountedKey, int>? SortedList { get; set; }
    public SortedDictionary<CountedKey, int>? SortedDictionary { get; set; }
    public SortedSet<CountedKey>? SortedSet { get; set; }
    public DerivedSortedList<int>? DerivedSortedList { get; set; }
    public DerivedMap<int>? DerivedMap { get; set; }
    public DerivedSet? DerivedSet { get; set; }
}
#pragma warning restore MsgPack003

// Each has a type of its own, because one member decides which shape the whole message has.
[GenerateShape]
public sealed partial record ShapedList(SortedList<CountedKey, int>? SortedList);

[GenerateShape]
public sealed partial record ShapedMap(DerivedMap<int>? DerivedMap);

[GenerateShape]
public sealed partial record ShapedSet(DerivedSet? DerivedSet);

public sealed class DerivedSortedList<T>() : SortedList<long, T>(new CountingComparer());

public sealed class DerivedMap<T>() : Dictionary<long, T>(new CountingComparer());

public sealed class DerivedSet() : HashSet<long>(new CountingComparer());

[GenerateShape]
[MessagePackObject(keyAsPropertyName: true)]
public partial record struct CountedKey(long Value) : IComparable<CountedKey>
{
    private static readonly CountingComparer Comparer = new();

    public static bool operator <(CountedKey left, CountedKey right) => left.CompareTo(right) < 0;

    public static bool operator <=(CountedKey left, CountedKey right) => left.CompareTo(right) <= 0;

    public static bool operator >(CountedKey left, CountedKey right) => left.CompareTo(right) > 0;

    public static bool operator >=(CountedKey left, CountedKey right) => left.CompareTo(right) >= 0;

    public readonly int CompareTo(CountedKey other) => Comparer.Compare(Value, other.Value);

    public readonly bool Equals(CountedKey other) => Comparer.Equals(Value, other.Value);

    public override readonly int GetHashCode() => Comparer.GetHashCode(Value);
}
