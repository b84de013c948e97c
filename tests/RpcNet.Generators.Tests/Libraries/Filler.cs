using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RpcNet.Generators.Tests.Libraries;

/// <summary>Makes random values as a program could: with public constructors, static values, factories, setters and Add.</summary>
/// <param name="seed">The seed.</param>
/// <param name="isForJson">Whether to make only what JSON can say: JsonElement for object, and no null argument or extension data.</param>
internal sealed class Filler(int seed, bool isForJson)
{
    private const int MaxDepth = 3;

    private static readonly string[] Texts = ["Thanks", " Mixed Case ", "1.2.3", "a%2520b", "", "12", "ü/b"];

    private readonly Random _random = new(seed);
    private readonly NullabilityInfoContext _nullability = new();

    /// <summary>Seed 0 leaves everything that it can at its default. Returns null if the type's own code refuses.</summary>
    public object? Make(Type type, int depth = 0) =>
        Try(() => Scalar(Nullable.GetUnderlyingType(type) ?? type) ?? Composite(Nullable.GetUnderlyingType(type) ?? type, depth));

    private static object? Try(Func<object?> action)
    {
        try
        {
            return action();
        }
        catch (Exception e) when (e is TargetInvocationException or TargetException or ArgumentException
            or NotSupportedException or MemberAccessException)
        {
            return null;
        }
    }

    private T Pick<T>(IReadOnlyList<T> all) => all.Count == 0 ? throw new NotSupportedException() : all[_random.Next(all.Count)];

    private object? Scalar(Type type) =>
        type.IsEnum ? Pick([.. Enum.GetValues(type).Cast<object>()])
        : type == typeof(bool) ? _random.Next(2) == 0
        : type == typeof(string) || (type == typeof(object) && !isForJson) ? Pick(Texts)
        : (type.IsPrimitive && type != typeof(nint) && type != typeof(nuint)) || type == typeof(decimal)
            ? Convert.ChangeType(_random.Next(13), type, null)
        : type == typeof(DateTime) ? DateTime.UnixEpoch.AddSeconds(_random.Next())
        : type == typeof(DateTimeOffset) ? DateTimeOffset.UnixEpoch.AddSeconds(_random.Next())
        : type == typeof(TimeSpan) ? TimeSpan.FromMinutes(_random.Next(600))
        : type == typeof(Guid) ? new Guid(_random.Next(), 1, 2, new byte[8])
        : type == typeof(Uri) ? new Uri("https://example.org/a")
        : type == typeof(JsonElement) || type == typeof(object) ? JsonElement.Parse("[1]")
        : null;

    private object? Composite(Type type, int depth)
    {
        if (type.IsSZArray)
        {
            var items = Enumerable.Range(0, depth > MaxDepth ? 0 : 2).Select(_ => Make(type.GetElementType()!, depth + 1))
                .OfType<object>().ToArray();
            var array = Array.CreateInstanceFromArrayType(type, items.Length);
            Array.Copy(items, array, items.Length);
            return array;
        }

        if (type is { Namespace: "System.Collections.Generic", IsGenericType: true } && type.IsAssignableTo(typeof(IEnumerable)))
        {
            var usual = type.GenericTypeArguments.Length == 2 ? typeof(Dictionary<,>) : type.Name.Contains("Set")
                ? typeof(HashSet<>) : typeof(List<>);
            return AddItems(Activator.CreateInstance(type.IsInterface ? usual.MakeGenericType(type.GenericTypeArguments) : type), depth);
        }

        // The default of a struct around a string is like a null argument: the library's JSON writes a text in its place.
        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.NonPublic);
        var hasDefault = type.IsValueType && !(isForJson && fields is [var only] && only.FieldType == typeof(string));
        if (hasDefault && (seed == 0 || depth > MaxDepth))
        {
            return RuntimeHelpers.GetUninitializedObject(type);
        }

        // The classes of .NET that remain could open files or connections.
        return depth > MaxDepth + 1 || (!type.IsValueType && type.Namespace?.StartsWith("System", StringComparison.Ordinal) == true)
            ? null : Create(type, depth);
    }

    private object? Create(Type type, int depth)
    {
        if (Packages.IsService(type.Name))
        {
            return null;
        }

        var factories = type.GetMethods(BindingFlags.Public | BindingFlags.Static)
            .Where(
                m => m.ReturnType == type && !m.IsGenericMethod && (type.IsValueType || m.IsSpecialName || type.Name.Contains("Result")));
        List<MethodBase> makers = [.. type.IsAbstract ? [] : type.GetConstructors(), .. factories];
        var maker = Pick(seed == 0 ? [.. makers.OrderBy(m => m.GetParameters().Length).Take(1)] : makers);
        if (maker.GetParameters().Any(p => p.ParameterType.Name.StartsWith("ValueTuple", StringComparison.Ordinal)))
        {
            // A default tuple would put null where the declaration forbids it.
            return null;
        }

        object?[] arguments =
            [.. maker.GetParameters().Select(p => !isForJson && IsLeft(_nullability.Create(p)) ? null : Make(p.ParameterType, depth + 1))];
        if (maker is not ConstructorInfo constructor)
        {
            return maker.Invoke(null, arguments) is { } made && made.GetType() == type ? made : null;
        }

        var value = AddItems(constructor.Invoke(arguments), depth);
        foreach (var property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(p => p.GetIndexParameters().Length == 0))
        {
            var nullability = _nullability.Create(property);
            var isNeeded = nullability.WriteState == NullabilityState.NotNull && !property.PropertyType.IsValueType;
            if (isNeeded || (seed > 0 && depth < MaxDepth && _random.Next(2) == 0))
            {
                Try(() => property.GetSetMethod() is not { } setter
                    ? AddItems(property.PropertyType.IsGenericType ? property.GetValue(value) : null, depth)
                    : IsLeft(nullability) && !(isForJson && property.IsDefined(typeof(JsonExtensionDataAttribute)))
                        ? setter.Invoke(value, [null])
                    : Make(property.PropertyType, depth + 1) is { } member ? setter.Invoke(value, [member]) : null);
            }
        }

        return value;
    }

    private bool IsLeft(NullabilityInfo value) => value.WriteState != NullabilityState.NotNull && (seed == 0 || _random.Next(4) == 0);

    private object? AddItems(object? collection, int depth)
    {
        var add = collection is IEnumerable
            ? collection.GetType().GetMethods().FirstOrDefault(m => m is { Name: "Add", IsGenericMethod: false }) : null;
        for (var i = 0; add is not null && seed > 0 && depth < MaxDepth && i < 2; i++)
        {
            object?[] arguments = [.. add.GetParameters().Select(p => Make(p.ParameterType, depth + 1))];
            Try(() => arguments.Contains(null) ? null : add.Invoke(collection, arguments));
        }

        return collection;
    }
}
