using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using RpcNet.Messages;

namespace RpcNet.ArgumentValidation;

/// <summary>The rules of a server's methods and types. All members can be called concurrently.</summary>
/// <remarks>A trimmed type looks like one without rules. So a trimmed application only validates the types that its contracts have kept.</remarks>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Kept)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Kept)]
internal sealed class RuleCatalog(IReadOnlyList<IRpcContract> contracts, bool isTrimmed)
{
    public const string Kept = "Generated contracts keep these members, and a trimmed application refuses other types.";

    private readonly ConcurrentDictionary<Type, TypeRules> _types = new();
    private readonly HashSet<Type>? _kept = isTrimmed ? [.. contracts.Cast<IValidatedContract>().SelectMany(static c => c.KeepArgumentTypes())] : null;

    public static bool IsApplicationTrimmed => !RuntimeFeature.IsDynamicCodeSupported || !HasProperties(new Canary());

    /// <summary>The formats of the methods. They decide which members a caller can set.</summary>
    public ContractScope? Scope { get; init; }

    public static InvalidOperationException Trimmed(Type type) => new(
        $"{type} can't be validated, because trimming may have removed its rules. Use it in the arguments of an [RpcService] interface of this "
        + "server, and build that interface with this version of RpcNet.");

    /// <exception cref="InvalidOperationException">The rules may have been trimmed.</exception>
    public TypeRules RulesOf(Type type) => _types.GetOrAdd(type, static (type, catalog) => catalog.CreateRules(type), this);

    /// <summary>Returns null for a method with nothing to validate.</summary>
    /// <param name="method">The method.</param>
    /// <param name="handler">The handler of a method without a contract, or else null.</param>
    /// <exception cref="InvalidOperationException">The rules may have been trimmed.</exception>
    public MethodValidator? CreateValidator(RpcMethod method, Delegate? handler)
    {
        if (handler is not null)
        {
            // A delegate of an extension method has one parameter less than the method.
            var types = handler.GetType().GenericTypeArguments;
            var request = handler.Method.GetParameters()[^(types.Length - 1)];
            return RulesOf(request, types[0]) is { } rules ? new(this, [rules], items: null) : null;
        }

        var service = EnsureKept(contracts.First(c => c.Methods.Contains(method)).ServiceType);
        var parameters = service.GetInterfaces().Prepend(service).SelectMany(static i => i.GetMethods())
            .FirstOrDefault(m => m is { IsAbstract: true, IsStatic: false } && ContractMethods.WireName(m) == method.Name)?.GetParameters() ?? throw Trimmed(service);
        if (parameters.FirstOrDefault(HasRulesForBytes) is { } bytes)
        {
            throw new InvalidOperationException(
                $"The attributes of '{bytes.Name}' in {method} can't be validated, because a Stream arrives while the handler runs. Check it in the handler.");
        }

        var stream = parameters.FirstOrDefault(static p => p.ParameterType.IsGenericType && p.ParameterType.GetGenericTypeDefinition() == typeof(IAsyncEnumerable<>));
        var arguments = parameters.Where(p => p != stream && p.ParameterType != typeof(CancellationToken) && p.ParameterType != typeof(Stream))
            .Select(p => RulesOf(p, p.ParameterType)).ToArray();
        var items = stream is null ? null : RulesOf(stream, stream.ParameterType.GenericTypeArguments[0]);
        return items is null && arguments.All(static a => a is null) ? null : new(this, arguments, items);
    }

    /// <remarks>A Stream that is declared without "?" is required anyway.</remarks>
    private static bool HasRulesForBytes(ParameterInfo parameter) => parameter.ParameterType == typeof(Stream) && parameter.GetCustomAttributes<ValidationAttribute>()
        .Any(rule => rule is not RequiredAttribute || new NullabilityInfoContext().Create(parameter).WriteState != NullabilityState.NotNull);

    private TypeRules CreateRules(Type type)
    {
        using var entered = ContractScope.Enter(Scope);
        return new TypeRules(EnsureKept(type));
    }

    private ValueRules? RulesOf(ParameterInfo parameter, Type type)
    {
        var rules = new ValueRules(parameter.Name is null or "" or "_" ? "request" : parameter.Name, [.. parameter.GetCustomAttributes()]);
        return !rules.IsSkipped && type != typeof(RpcEmpty) && (TypeRules.MayHaveRules(EnsureKept(type)) || rules.Attributes.Length > 0) ? rules : null;
    }

    /// <remarks>The compiler's own types, such as those of collection expressions, have no rules.</remarks>
    private Type EnsureKept(Type type) =>
        _kept?.Contains(type) != false || type.IsEnum || TypeRules.IsOfTheFramework(type) || type.Name.StartsWith('<') ? type : throw Trimmed(type);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool HasProperties(object value) => value.GetType().GetProperties().Length > 0;

    /// <summary>Nothing uses its property, so a trimmer removes it.</summary>
    private sealed class Canary
    {
        public int Unused { get; set; }
    }
}
