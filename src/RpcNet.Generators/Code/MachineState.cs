namespace RpcNet.Generators.Code;

/// <summary>The fields, variables and stack at one point of a method, over all paths that lead there.</summary>
/// <param name="initial">Gives the value of a field that hasn't been written.</param>
internal sealed class MachineState(Func<string, Value> initial)
{
    /// <summary>The keys of variables begin with this character.</summary>
    public const char Variable = '#';

    private Dictionary<string, Value> _written = [];

    public Stack<Value> Stack { get; private set; } = new();

    /// <summary>The branches that all paths have taken.</summary>
    public HashSet<(int From, int To, Value Condition)> Branches { get; private set; } = [];

    public IEnumerable<string> ChangedFields => _written.Keys.Where(key => key[0] != Variable && this[key] != initial(key));

    public Value this[string key]
    {
        get => _written.TryGetValue(key, out var value) ? value : key[0] == Variable ? Value.Unknown : initial(key);
        set => _written[key] = value;
    }

    public Value Pop() => Stack.Count > 0 ? Stack.Pop() : Value.Unknown;

    public Value[] Pop(int count) => [.. Enumerable.Range(0, count).Select(_ => Pop()).Reverse()];

    public Value Read(Value value) => value.Relation == Relation.Address ? this[value.Detail] : value;

    public MachineState Copy() => new(initial) { _written = new(_written), Stack = new(Stack.Reverse()), Branches = [.. Branches] };

    /// <summary>Takes over what a called method has written.</summary>
    public void ContinueAfter(MachineState callee) => _written = callee._written;

    /// <summary>Adds another path. Returns whether less is known than before.</summary>
    public bool Merge(MachineState other)
    {
        List<Value> conditions =
            [.. Branches.Except(other.Branches).Concat(other.Branches.Except(Branches)).Select(static b => b.Condition)];
        Branches.IntersectWith(other.Branches);
        var stack = Stack.Zip(other.Stack, (a, b) => Value.Join(a, b, conditions)).ToList();
        var hasChanged = !stack.SequenceEqual(Stack);
        Stack = new(Enumerable.Reverse(stack));
        foreach (var key in _written.Keys.Union(other._written.Keys).ToList())
        {
            var joined = Value.Join(this[key], other[key], conditions);
            hasChanged |= joined != this[key];
            this[key] = joined;
        }

        return hasChanged;
    }
}
