using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Code;

/// <summary>
/// Follows values through a method of an object and the methods that it calls, along all paths that return (abstract interpretation).
/// </summary>
internal sealed class Trace
{
    private const int MaxDepth = 8;
    private const int MaxSteps = 50_000;

    private readonly MethodBodies _bodies;
    private readonly ITypeSymbol _type;
    private int _steps;

    /// <param name="bodies">The code.</param>
    /// <param name="type">The object's exact type.</param>
    /// <param name="method">The accessor, constructor or method.</param>
    /// <param name="fields">Gives the value that a field starts with.</param>
    /// <param name="arguments">The arguments.</param>
    public Trace(MethodBodies bodies, ITypeSymbol type, IMethodSymbol method, Func<string, Value> fields, params Value[] arguments)
    {
        _bodies = bodies;
        _type = type;
        State = new MachineState(fields);
        Result = Call(new(Op.CallVirtual, 0, method), [Value.This, .. arguments], State, depth: 0);
    }

    /// <summary>Null if the method always throws.</summary>
    public Value? Result { get; }

    public MachineState State { get; }

    /// <summary>Whether code that can't be followed gets the object.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Whether the method itself writes a static field.</summary>
    public bool ChangesStatics { get; private set; }

    /// <summary>The conditions under which the method throws.</summary>
    public HashSet<Value> Guards { get; } = [];

    /// <summary>The sources whose members or items may be changed.</summary>
    public HashSet<string> Mutated { get; } = [];

    /// <summary>The calls that change an object of .NET, such as a list.</summary>
    public List<(string Name, Value[] Arguments)> Changes { get; } = [];

    /// <summary>The values that are written to a field or into a part of it, without the conditions for that.</summary>
    public HashSet<(string Field, Value Value)> Stores { get; } = [];

    private Value? Call(Instruction call, Value[] arguments, MachineState state, int depth)
    {
        var method = call.Symbol as IMethodSymbol;
        var isVirtual = call.Op == Op.CallVirtual && method is { IsStatic: false, IsSealed: false, ContainingType.IsSealed: false }
            && (method.IsVirtual || method.IsAbstract || method.IsOverride);
        if (isVirtual && arguments[0] == Value.This)
        {
            method = Override(method!);
            isVirtual = false;
        }

        var isNull = method is { IsStatic: false, ContainingType.IsReferenceType: true } && call.Op != Op.New
            ? arguments[0].Compare(Value.Zero) : null;
        if (isNull is { Relation: Relation.NullTest } && !state.Branches.Any(b => b.Condition.Source == isNull.Source))
        {
            Guards.Add(isNull);
        }

        // Code that gets no input can't change one.
        var hasInput = arguments.Any(static a => a.Source is not null || a.Relation == Relation.Address);
        var isFollowed = hasInput && !isVirtual && depth < MaxDepth && call.Op != Op.New
            && (method?.MethodKind != MethodKind.Constructor || arguments[0] == Value.This);
        if (isFollowed && method is not null && _bodies.Of(method) is { } body)
        {
            return Run(body, arguments, state, depth + 1);
        }

        var throws = method?.GetAttributes().Any(static a => a.AttributeClass?.Name == "DoesNotReturnAttribute") == true;
        return throws ? null : CallUnseen(method, call.Op == Op.New, arguments, state);
    }

    private IMethodSymbol Override(IMethodSymbol method)
    {
        for (var type = _type; type is not null; type = type.BaseType)
        {
            if (type.GetMembers(method.Name).OfType<IMethodSymbol>().FirstOrDefault(Overrides) is { } found)
            {
                return found;
            }
        }

        return method;

        bool Overrides(IMethodSymbol? other) => other is not null
            && (SymbolEqualityComparer.Default.Equals(other.OriginalDefinition, method.OriginalDefinition)
                || Overrides(other.OverriddenMethod));
    }

    private Value CallUnseen(IMethodSymbol? method, bool isNew, Value[] arguments, MachineState state)
    {
        if (method is { MethodKind: MethodKind.Constructor } && !isNew && arguments[0].Relation == Relation.Address)
        {
            Write(arguments[0], CallUnseen(method, isNew: true, [.. arguments.Skip(1)], state), state);
            return Value.Zero;
        }

        var values = Array.ConvertAll(arguments, state.Read);
        var first = arguments.Length - (method?.Parameters.Length ?? 0);
        var written =
            arguments.Where((_, i) => method is null || (i >= first && method.Parameters[i - first].RefKind is RefKind.Ref or RefKind.Out));
        foreach (var address in written)
        {
            Write(address, Value.Compute(values), state);
        }

        // A new object has no subscribers. Any other delegate may have captured the object.
        if (method is { MethodKind: MethodKind.DelegateInvoke, ReturnsVoid: true })
        {
            IsIncomplete |= !HasEvent(_type, method.ContainingType);
            return Value.Zero;
        }

        if (method is not null && _bodies.IsKnown(method))
        {
            return CallKnown(method, values, state);
        }

        IsIncomplete |= !isNew && values.Contains(Value.This);
        Array.ForEach(isNew || method?.MethodKind == MethodKind.PropertyGet ? [] : values, Mutate);
        var wrapsItems = isNew && method?.ContainingType.Name is "<>z__ReadOnlyList" or "<>z__ReadOnlyArray";
        return wrapsItems ? values[0]
            : method?.MethodKind == MethodKind.PropertyGet && values.Length == 1 ? values[0].Member()
            : Value.Compute(values);
    }

    private Value CallKnown(IMethodSymbol method, Value[] values, MachineState state)
    {
        IsIncomplete |= KnownMethods.MayKeepArguments(method) && values.Skip(method.IsStatic ? 0 : 1).Contains(Value.This);
        var initializesBase = method.MethodKind == MethodKind.Constructor && values.FirstOrDefault() == Value.This;
        if (initializesBase || (values.Length > 0 && KnownMethods.MayChangeFirstArgument(method)))
        {
            Changes.Add((method.Name, values));
            Mutate(values[0]);
            if (values[0] is { Relation: Relation.Independent, Detail: not "" and var field })
            {
                state[field] = method.Name == "AddRange" ? values[1] : Value.Unknown;
            }
            else if (method.Name == "AddRange" && values[0] == Value.Independent && state.Stack.FirstOrDefault() == Value.Independent)
            {
                // The compiler keeps the list of [.. items] on the stack.
                state.Pop();
                state.Stack.Push(values[1]);
            }
        }

        if (values.Length > 0 && method.Name.StartsWith("ThrowIf", StringComparison.Ordinal))
        {
            Guards.Add(method.Name.Contains("Null") ? values[0].Compare(Value.Zero) : Value.Compute(values));
        }

        return KnownMethods.Result(method, values);
    }

    private Value? Run(List<Instruction> code, Value[] arguments, MachineState caller, int depth)
    {
        var start = caller.Copy();
        start.Stack.Clear();
        start.Branches.Clear();
        for (var i = 0; i < arguments.Length; i++)
        {
            start[VariableKey(depth, i)] = arguments[i];
        }

        // The state after the last instruction is that of all returns.
        var states = new Dictionary<int, MachineState> { [0] = start };
        var pending = new SortedSet<int> { 0 };
        var targets = new HashSet<int>(code.Where(static i => i.Op is Op.Jump or Op.Branch).Select(static i => i.Number));
        while (pending.Count > 0 && pending.Min < code.Count && _steps < MaxSteps)
        {
            var from = pending.Min;
            pending.Remove(from);
            foreach (var (next, state) in RunBlock(code, targets, from, states[from].Copy(), depth))
            {
                var hasChanged = !states.TryGetValue(next, out var known) || known.Merge(state);
                states[next] = known ?? state;
                pending.UnionWith(hasChanged ? [next] : []);
            }
        }

        if (_steps >= MaxSteps)
        {
            IsIncomplete = true;
            return Value.Unknown;
        }

        states.TryGetValue(code.Count, out var end);
        caller.ContinueAfter(end ?? caller);
        return end?.Pop();
    }

    /// <summary>Runs until paths part or meet, and returns where they go on.</summary>
    private (int Next, MachineState State)[] RunBlock(List<Instruction> code, HashSet<int> targets, int from, MachineState state, int depth)
    {
        for (var at = from; at < code.Count; at++, _steps++)
        {
            var instruction = code[at];
            switch (instruction.Op)
            {
                case Op.Label when at > from && targets.Contains(instruction.Number):
                    return [(at, state)];
                case Op.Jump:
                    return [(TargetOf(instruction), state)];
                case Op.Branch:
                    var condition = state.Pop();
                    return [Take(at, at + 1, condition), Take(at, TargetOf(instruction), condition)];
                case Op.Return:
                    return [(code.Count, state)];
                case Op.Throw:
                    return Refuse();
                case Op.Call or Op.CallVirtual or Op.New:
                    var result = Call(instruction, state.Pop(instruction.Number), state, depth);
                    if (result is null)
                    {
                        return Refuse();
                    }

                    state.Stack.Push(result);
                    break;
                default:
                    Array.ForEach(Execute(instruction, state, depth), state.Stack.Push);
                    break;
            }
        }

        return [];

        (int, MachineState)[] Refuse()
        {
            Guards.UnionWith(state.Branches.Select(static b => b.Condition));
            return [];
        }

        int TargetOf(Instruction jump) => Math.Max(0, code.IndexOf(new(Op.Label, jump.Number)));

        (int, MachineState) Take(int at, int next, Value condition)
        {
            var path = state.Copy();
            path.Branches.Add((at, next, condition));
            return (next, path);
        }
    }

    /// <summary>Returns the values to push.</summary>
    private Value[] Execute(Instruction instruction, MachineState state, int depth)
    {
        // The compiler caches delegates in static fields.
        ChangesStatics |= depth == 1
            && instruction is { Op: Op.ChangeStatic, Symbol: { CanBeReferencedByName: true } and not IFieldSymbol { IsReadOnly: true } };
        var taken = state.Pop(instruction.Op switch
        {
            Op.Compute => instruction.Number,
            Op.Write or Op.Swap or Op.Compare => 2,
            Op.Field or Op.Read or Op.Duplicate or Op.Pop => 1,
            _ => 0,
        });
        if (instruction.Op == Op.Write)
        {
            Write(taken[1], taken[0], state);
        }

        return instruction.Op switch
        {
            Op.Zero => [Value.Zero],
            Op.Compute => [Value.Compute(taken.Select(state.Read))],
            Op.Compare => [taken[0].Compare(taken[1])],
            Op.Variable => [new(Relation.Address, Detail: VariableKey(depth, instruction.Number))],
            Op.Field when taken[0] == Value.This && instruction.Symbol is { } field => [new(Relation.Address, Detail: Value.KeyOf(field))],
            Op.Field => [state.Read(taken[0]).Member()],
            Op.Read => [state.Read(taken[0])],
            Op.Swap => [taken[1], taken[0]],
            Op.Duplicate => [taken[0], taken[0]],
            _ => [],
        };
    }

    private void Write(Value address, Value value, MachineState state)
    {
        if ((address.Relation == Relation.Part ? address.Source : address.Detail) is { Length: > 0 } field && field[0] != MachineState.Variable)
        {
            Stores.Add((field, value));
        }

        if (address.Relation == Relation.Address)
        {
            // A new object remembers its field, so that items that are added to it can be followed.
            var isNew = value == Value.Independent && address.Detail[0] != MachineState.Variable;
            state[address.Detail] = isNew ? value with { Detail = address.Detail } : value;
        }
        else if (value != Value.This)
        {
            IsIncomplete |= address == Value.This && value != Value.Zero;
            Mutate(address);
        }
    }

    private void Mutate(Value value)
    {
        if (value.IsCarrier || value.Relation is Relation.Part or Relation.Previous)
        {
            Mutated.Add(value.Source!);
        }
    }

    private static bool HasEvent(ITypeSymbol? type, ITypeSymbol handler) => type is not null
        && (type.GetMembers().Any(m => (m as IEventSymbol)?.Type.MetadataName == handler.MetadataName) || HasEvent(type.BaseType, handler));

    private static string VariableKey(int depth, int number) => $"{MachineState.Variable}{depth}.{number}";
}
