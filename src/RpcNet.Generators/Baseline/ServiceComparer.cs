namespace RpcNet.Generators.Baseline;

/// <summary>Compares the methods of one service in two baselines.</summary>
internal sealed class ServiceComparer
{
    private readonly List<ContractChange> _changes = [];
    private readonly TypeComparer _types;

    private ServiceComparer(TypeComparer types) => _types = types;

    public static List<ContractChange> Compare(ContractBaseline before, ContractBaseline now, string service)
    {
        // A contract that another generator writes gets no code.
        if (!now.Services.TryGetValue(service, out var methods))
        {
            return [];
        }

        if (!before.Services.TryGetValue(service, out var oldMethods))
        {
            return [new(ChangeKind.Safe, service, "the service is new")];
        }

        var comparer = new ServiceComparer(new TypeComparer(before, now));
        foreach (var name in oldMethods.Keys.Union(methods.Keys))
        {
            comparer.CompareMethod(
                $"{service}/{name}", oldMethods.TryGetValue(name, out var old) ? old : null, methods.TryGetValue(name, out var method) ? method : null);
        }

        comparer._types.Finish();
        return comparer._changes;
    }

    private void CompareMethod(string name, BaselineMethod? before, BaselineMethod? now)
    {
        if (before is null || now is null)
        {
            _changes.Add(before is null ? new(ChangeKind.Safe, name, "the method is new") : new(ChangeKind.MethodRemoved, name, "the method was removed"));
            return;
        }

        if (before.Kind != now.Kind)
        {
            _changes.Add(new(ChangeKind.Breaking, name, $"its kind changed from {before.Kind} to {now.Kind}"));
            return;
        }

        var path = new ChangePath(_changes, name, "");
        CompareArguments(path, Number(before.Arguments), Number(now.Arguments));
        _types.Add(path.Append("input"), before.Input, now.Input);
        _types.Add(path.Append("result"), before.Result, now.Result);

        var errors = new Pairing(before.Errors, now.Errors);
        errors.Kept.ForEach(e => _types.Add(path.Append(e.Now.Name), e.Before, e.Now));
        errors.Removed.ForEach(e => path.Append(e.Name).Break("is no longer a declared error, so callers can't catch it by its type"));
        errors.Added.ForEach(e => path.Append(e.Name).Note("is a new error"));
    }

    private void CompareArguments(ChangePath path, List<BaselineValue> before, List<BaselineValue> now)
    {
        var arguments = new Pairing(before, now);
        arguments.Moved.ForEach(a => path.Append(a.Now.Name).Break($"moved from position {a.Before.Identity} to {a.Now.Identity}"));
        arguments.Removed.ForEach(a => path.Append(a.Name).Break("was removed"));
        foreach (var (old, argument) in arguments.Kept)
        {
            _types.Add(path.Append(argument.Name), old, argument);
            if (old.IsOptional && !argument.IsOptional)
            {
                path.Append(argument.Name).Break("changed from optional to required");
            }
        }

        foreach (var argument in arguments.Added)
        {
            if (argument is { IsOptional: true, Resumes: false })
            {
                path.Append(argument.Name).Note("is a new optional parameter");
            }
            else
            {
                path.Append(argument.Name).Break(
                    argument.IsOptional ? "is new and has [RpcResume], which older servers can't follow" : "is a new parameter without a default value");
            }
        }
    }

    private static List<BaselineValue> Number(IEnumerable<BaselineValue> arguments) => [.. arguments.Select(static (a, i) => a with { Number = i + 1 })];
}
