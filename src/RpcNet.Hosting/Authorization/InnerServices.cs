using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Authorization;

/// <summary>Finds the other implementations of a contract that a decorator holds, and tells whether it may have more.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = ContractMethods.Kept)]
internal sealed class InnerServices(Type contract)
{
    private const BindingFlags Own = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const int MaxDepth = 4;

    /// <summary>An iterator may never end.</summary>
    private const int MaxItems = 10_000;

    /// <summary>Returns the fields in which a class can hold another implementation.</summary>
    /// <param name="type">The class.</param>
    /// <param name="inWrappers">Whether collections, <see cref="Lazy{T}"/> and delegates that name a class count.</param>
    public FieldInfo[] FindFields(Type type, bool inWrappers) =>
        [.. GetFields(type).Where(f => IsTargetOfProxy(f) || CanRead(f.FieldType, inWrappers ? MaxDepth : 0))];

    /// <summary>Returns the services in a value, or their classes if only those are known. Creates the value of a Lazy.</summary>
    [DynamicDependency(nameof(Lazy<>.Value), typeof(Lazy<>))]
    [DynamicDependency(nameof(KeyValuePair<,>.Value), typeof(KeyValuePair<,>))]
    public IEnumerable<object> Read(object? value, Type declared) => value switch
    {
        null => [],
        _ when contract.IsInstanceOfType(value) => [value],
        _ when IsDirect(declared) || ContentOf(declared) is null => [],
        Delegate => [ContentOf(declared)!],
        IEnumerable items => items.Cast<object?>().Take(MaxItems).SelectMany(item => Read(item, ContentOf(declared)!)),
        _ => Read(declared.GetProperty("Value")!.GetValue(value, BindingFlags.DoNotWrapExceptions, null, null, null), ContentOf(declared)!),
    };

    /// <summary>Whether a class may pass calls to another one without <see cref="Read"/> finding it.</summary>
    /// <param name="type">The class.</param>
    /// <param name="inner">The other class.</param>
    /// <param name="needsEvidence">Whether a class is trusted unless its fields show a way to the other class.</param>
    public bool MayHide(Type type, Type inner, bool needsEvidence)
    {
        var readable = FindFields(type, inWrappers: true);
        var isGiven = type.GetConstructors(Own).SelectMany(static c => c.GetParameters()).Any(p => CanRead(p.ParameterType, MaxDepth));

        // Other fields may be filled after the call has been checked.
        var isDecorator = readable.Any(f =>
            isGiven || IsTargetOfProxy(f) || (f.IsInitOnly && !f.FieldType.IsAssignableTo(typeof(IEnumerable))));
        var isNamed = readable.Any(f => ContentOf(f.FieldType) == inner && f.FieldType.IsSubclassOf(typeof(Delegate)));
        var hasSource = GetFields(type).Any(f => IsSource(f.FieldType, MaxDepth, anyDelegate: true));
        var mayCreate = !isDecorator && (!needsEvidence || readable.Length > 0);
        return !isNamed && (hasSource || mayCreate);
    }

    /// <summary>Whether a class has a container, or another field that gives it services that <see cref="Read"/> doesn't find.</summary>
    public bool CanFetch(Type type) => GetFields(type).Any(f => IsSource(f.FieldType, MaxDepth, anyDelegate: false));

    /// <summary>Whether an interceptor of any contracts has a delegate or a container that can give it a service of this one.</summary>
    public bool MayFetch(Type interceptor) => GetFields(interceptor).Select(static f => f.FieldType).Any(type => IsContainer(type)
        || (ResultOf(type) is { } result && (result.IsGenericParameter || result.IsAssignableFrom(contract))));

    private static bool IsContainer(Type type) => type.IsAssignableTo(typeof(IServiceProvider)) || type == typeof(IServiceScopeFactory);

    private static Type? ResultOf(Type type) => type.IsSubclassOf(typeof(Delegate)) ? type.GetMethod("Invoke")?.ReturnType : null;

    private static IEnumerable<FieldInfo> GetFields(Type? type) => type is null ? [] : type.GetFields(Own).Concat(GetFields(type.BaseType));

    /// <summary>In other classes than proxies, a field of type object is usually a lock.</summary>
    private static bool IsTargetOfProxy(FieldInfo field) =>
        field.FieldType == typeof(object) && field.DeclaringType!.IsSubclassOf(typeof(DispatchProxy));

    private bool IsDirect(Type type) => type != typeof(object) && (type.IsAssignableTo(contract) || type.IsAssignableFrom(contract));

    private bool CanRead(Type type, int depth) =>
        IsDirect(type) || (depth > 0 && ContentOf(type) is { } content && CanRead(content, depth - 1));

    /// <summary>Whether a class can get a service from an object of this type that <see cref="Read"/> doesn't find.</summary>
    private bool IsSource(Type type, int depth, bool anyDelegate)
    {
        if (type.IsSubclassOf(typeof(Delegate)))
        {
            var namesClass = ContentOf(type) is not null;
            return anyDelegate || (!namesClass && ResultOf(type) is { } result && (result == typeof(object) || MayHold(result)));
        }

        if (IsContainer(type))
        {
            return true;
        }

        if (depth == 0 || IsDirect(type))
        {
            return false;
        }

        return ContentOf(type) is { } content
            ? IsSource(content, depth - 1, anyDelegate)
            : type.GetMethods().Select(static m => m.ReturnType).Concat(GetFields(type).Select(static f => f.FieldType)).Any(MayHold);
    }

    private bool MayHold(Type type) => CanRead(type, MaxDepth) || type.GenericTypeArguments.Any(IsDirect);

    private Type? ContentOf(Type type)
    {
        if (type.IsSubclassOf(typeof(Delegate)))
        {
            return ResultOf(type) is { IsAbstract: false } result && result.IsAssignableTo(contract) ? result : null;
        }

        var wrapper = type.GetInterfaces().Prepend(type).FirstOrDefault(static t => t.IsGenericType && t.GetGenericTypeDefinition() is var d
            && (d == typeof(Lazy<>) || d == typeof(KeyValuePair<,>) || d == typeof(IEnumerable<>)));
        return wrapper?.GetGenericArguments()[^1];
    }
}
