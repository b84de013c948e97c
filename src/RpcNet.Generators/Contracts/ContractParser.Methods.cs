using Microsoft.CodeAnalysis;
using RpcNet.Generators.Diagnostics;
using RpcNet.Generators.Errors;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Contracts;

internal sealed partial class ContractParser
{
    private List<MethodModel> ParseMethods()
    {
        var models = new List<MethodModel>();
        var byWireName = new Dictionary<string, IMethodSymbol>(StringComparer.Ordinal);
        var memberNames = new HashSet<string>(StringComparer.Ordinal);
        var signatures = new HashSet<string>(StringComparer.Ordinal);
        var errors = new ErrorParser(_contract, _compilation, _report, ParsePayload, IsWireName);
        foreach (var member in Members())
        {
            _cancellationToken.ThrowIfCancellationRequested();
            if (Unsupported(member) is { } what)
            {
                Fail(Rules.UnsupportedMember, Symbols.LocationOf(member), member.Name, what);
                continue;
            }

            if (member is not IMethodSymbol { MethodKind: MethodKind.Ordinary, IsAbstract: true, IsStatic: false } method)
            {
                continue;
            }

            if (ParseMethod(method, memberNames) is { } model)
            {
                CheckWireName(method, model.WireName, byWireName);
                CheckSignature(method, model.WireName, signatures);
                models.Add(model with { Errors = errors.Parse(method) });
            }
        }

        return models;
    }

    /// <summary>The interface's own members, then the inherited ones.</summary>
    private IEnumerable<ISymbol> Members() =>
        _contract.GetMembers().Concat(_contract.AllInterfaces.SelectMany(i => i.GetMembers()));

    private static string? Unsupported(ISymbol member) => member switch
    {
        { IsAbstract: false } => null,
        IPropertySymbol { IsIndexer: true } => "an indexer",
        IPropertySymbol => "a property",
        IEventSymbol => "an event",
        IMethodSymbol { MethodKind: MethodKind.Ordinary, IsStatic: true } => "a static abstract method",
        IMethodSymbol { MethodKind: MethodKind.UserDefinedOperator or MethodKind.Conversion } => "an operator",
        _ => null,
    };

    private MethodModel? ParseMethod(IMethodSymbol method, HashSet<string> memberNames)
    {
        var place = Symbols.LocationOf(method);
        if (method.IsGenericMethod)
        {
            Fail(Rules.GenericMethod, place, method.Name);
            return null;
        }

        var baseName = BaseName(_contract);
        if (method.Name == baseName + "Client" || method.Name == baseName + "Base")
        {
            Fail(Rules.GeneratedNameClash, place, _contract.Name, method.Name, "its method");
        }

        var (returns, result) = ParseReturn(method);
        var parameters = method.Parameters.Select(p => ParseParameter(method, p)).ToList();
        if (parameters.Count(p => p?.Role == ParameterRole.Stream) > 1)
        {
            Fail(Rules.SeveralStreams, place, method.Name);
        }

        if (!parameters.Any(p => p is null or { Role: ParameterRole.CancellationToken }))
        {
            Report(Rules.MissingCancellationToken, place, method.Name);
        }

        var refinement = Symbols.Attribute(method, Symbols.RpcMethod);
        var wireName = WireName(method);
        if (!IsWireName(wireName))
        {
            Fail(Rules.InvalidName, place, "method", wireName);
        }

        var timeout = Named(refinement, "TimeoutMilliseconds") as int? ?? 0;
        if (timeout < 0)
        {
            Fail(Rules.InvalidTimeout, place, method.Name, timeout);
        }

        // A stream that can continue elsewhere can begin elsewhere too.
        var canResume = parameters.Any(static p => p is { Resume: not ResumeKind.None });
        var idempotent = Named(refinement, "Idempotent") as bool? ?? (canResume || Named(refinement, "ReadOnly") is true);

        if (returns is null || parameters.Contains(null))
        {
            return null;
        }

        return new MethodModel(
            Symbols.Escape(method.Name),
            MemberName(WithoutAsync(method.Name), memberNames),
            wireName,
            method.ContainingType.ToDisplayString(Symbols.Full),
            returns.Value,
            method.ReturnType.ToDisplayString(Symbols.Full),
            result is null ? null : ByteStreams.PayloadType(result),
            result?.ToDisplayString(Symbols.Readable),
            result is not null && (Symbols.IsNonNullable(result) || parameters.Any(static p => p!.Resume == ResumeKind.Bytes)),
            new EquatableArray<ParameterModel>(parameters!),
            idempotent,
            timeout);
    }

    private (ReturnKind? Kind, ITypeSymbol? Result) ParseReturn(IMethodSymbol method)
    {
        const string Tasks = "System.Threading.Tasks";
        var type = method.ReturnType;
        ReturnKind? kind = method.RefKind != RefKind.None ? null
            : Symbols.Is(type, Tasks, "ValueTask", 1) ? ReturnKind.ValueTaskOfT
            : Symbols.Is(type, Tasks, "ValueTask") ? ReturnKind.ValueTask
            : Symbols.Is(type, Tasks, "Task", 1) ? ReturnKind.TaskOfT
            : Symbols.Is(type, Tasks, "Task") ? ReturnKind.Task
            : Symbols.IsAsyncEnumerable(type) ? ReturnKind.AsyncEnumerable
            : null;
        var result = (type as INamedTypeSymbol)?.TypeArguments.FirstOrDefault();
        if (kind is null || (result is not null && Symbols.IsAsyncEnumerable(result)))
        {
            Fail(Rules.UnsupportedReturnType, Symbols.LocationOf(method), method.Name, type.ToDisplayString());
            return default;
        }

        if (result is not null)
        {
            ParseValue(method, result, isItem: kind == ReturnKind.AsyncEnumerable, Symbols.LocationOf(method));
        }

        return (kind, result);
    }

    private ParameterModel? ParseParameter(IMethodSymbol method, IParameterSymbol parameter)
    {
        var type = parameter.Type;
        var problem = parameter.RefKind != RefKind.None ? "it's passed by reference"
            : type.TypeKind is TypeKind.Pointer or TypeKind.FunctionPointer ? "it's a pointer"
            : type.TypeKind == TypeKind.Delegate ? "it's a delegate"
            : type.IsRefLikeType ? "it's a ref struct"
            : Symbols.IsCancellationToken(type) && parameter.Ordinal != method.Parameters.Length - 1
                ? "a CancellationToken must be the last parameter"
            : null;
        if (problem is not null)
        {
            Fail(Rules.UnsupportedParameter, Symbols.LocationOf(parameter), parameter.Name, method.Name, problem);
            return null;
        }

        var role = Symbols.IsCancellationToken(type) ? ParameterRole.CancellationToken
            : IsStream(type) ? ParameterRole.Stream
            : ParameterRole.Argument;
        var payload = Symbols.IsAsyncEnumerable(type) ? ((INamedTypeSymbol)type).TypeArguments[0] : type;
        if (role != ParameterRole.CancellationToken)
        {
            ParseValue(method, payload, isItem: Symbols.IsAsyncEnumerable(type), Symbols.LocationOf(parameter));
        }

        var key = AffinityKeys.Parse(method, parameter, out var keyProblem);
        if (keyProblem is not null)
        {
            Fail(Rules.ImpossibleAffinityKey, Symbols.LocationOf(parameter), parameter.Name, method.Name, keyProblem);
        }

        return new ParameterModel(
            Symbols.Escape(parameter.Name),
            role,
            type.ToDisplayString(Symbols.Full),
            ByteStreams.PayloadType(payload),
            payload.ToDisplayString(Symbols.Readable),
            Symbols.IsNonNullable(payload),
            Symbols.IsNonNullable(type),
            parameter.IsParams,
            DefaultValue.Of(parameter),
            ParseResume(method, parameter),
            key);
    }

    private static bool IsStream(ITypeSymbol type) => Symbols.IsAsyncEnumerable(type) || ByteStreams.Is(type);

    /// <summary>Checks a parameter, a result, or an item of their streams.</summary>
    private void ParseValue(IMethodSymbol method, ITypeSymbol type, bool isItem, Location place)
    {
        if (ByteStreams.IsSubclass(type, _compilation))
        {
            Report(Rules.StreamSubclass, place, method.Name, type.Name);
        }
        else if (!ByteStreams.Is(type))
        {
            ParsePayload(method, type, place);
        }
        else if (isItem)
        {
            Fail(Rules.UnserializableType, place, type.ToDisplayString(Symbols.Readable), method.Name, "a stream must be a parameter or the result, not an item");
        }
    }

    private ResumeKind ParseResume(IMethodSymbol method, IParameterSymbol parameter)
    {
        if (Symbols.Attribute(parameter, Symbols.RpcResume) is null)
        {
            return ResumeKind.None;
        }

        var result = (method.ReturnType as INamedTypeSymbol)?.TypeArguments.FirstOrDefault();
        var isBytes = ByteStreams.Is(result);
        var item = isBytes || Symbols.IsAsyncEnumerable(method.ReturnType) ? result : null;
        var type = Symbols.WithoutNullable(parameter.Type);
        var isCount = parameter.Type.SpecialType is SpecialType.System_Int32 or SpecialType.System_Int64;
        var problem = item is null ? "the method doesn't return a stream"
            : method.Parameters.Any(p => IsStream(p.Type)) ? "the method takes a stream, which can't be sent again"
            : method.Parameters.Take(parameter.Ordinal).Any(p => Symbols.Attribute(p, Symbols.RpcResume) is not null) ? "another parameter has it too"
            : isBytes && parameter.Type.SpecialType != SpecialType.System_Int64 ? "the parameter must be a long (how many bytes the caller has)"
            : isBytes && item.NullableAnnotation == NullableAnnotation.Annotated ? "null from the next server would look like the end of the Stream"
            : !isCount && !SymbolEqualityComparer.Default.Equals(type, item)
                ? $"the parameter must be an int or long (how many items the caller has), or a '{item.ToDisplayString(Symbols.Readable)}' (the last one)"
            : null;
        if (problem is not null)
        {
            Fail(Rules.ImpossibleResume, Symbols.LocationOf(parameter), parameter.Name, method.Name, problem);
            return ResumeKind.None;
        }

        return isBytes ? ResumeKind.Bytes : isCount ? ResumeKind.Count : ResumeKind.LastItem;
    }

    private void ParsePayload(IMethodSymbol method, ITypeSymbol type, Location place)
    {
        if (ShapeSource.OfForeign(type, _compilation) is { } provider)
        {
            _foreignShapes.Add(provider);
        }

        _payloads?.Invoke(new Payload(type, method.Name, Place(place)));
    }

    private void CheckWireName(IMethodSymbol method, string wireName, Dictionary<string, IMethodSymbol> seen)
    {
        if (!seen.TryGetValue(wireName, out var other))
        {
            seen.Add(wireName, method);
        }
        else if (other.Name == method.Name)
        {
            Fail(Rules.Overload, Symbols.LocationOf(method), method.Name, wireName);
        }
        else
        {
            Fail(Rules.DuplicateWireName, Symbols.LocationOf(method), method.Name, wireName, other.Name);
        }
    }

    /// <summary>Two base interfaces can declare the same signature, but the generated client has only one method for it.</summary>
    private void CheckSignature(IMethodSymbol method, string wireName, HashSet<string> seen)
    {
        var types = method.Parameters.Select(p => p.Type.ToDisplayString(Symbols.Readable));
        if (!seen.Add($"{method.Name}({string.Join(",", types)})") && !_failed)
        {
            Fail(Rules.Overload, Symbols.LocationOf(method), method.Name, wireName);
        }
    }

    /// <summary>RpcMethodAttribute.Name, or the C# name without "Async" at the end.</summary>
    public static string WireName(IMethodSymbol method) =>
        Named(Symbols.Attribute(method, Symbols.RpcMethod), "Name") as string ?? WithoutAsync(method.Name);

    private static string MemberName(string name, HashSet<string> taken)
    {
        var unique = name;
        for (var i = 2; !taken.Add(unique); i++)
        {
            unique = name + i;
        }

        return unique;
    }

    private static string WithoutAsync(string name) =>
        name.Length > 5 && name.EndsWith("Async", StringComparison.Ordinal) ? name.Substring(0, name.Length - 5) : name;

    private static object? Named(AttributeData? attribute, string name) =>
        attribute?.NamedArguments.FirstOrDefault(a => a.Key == name).Value.Value;
}
