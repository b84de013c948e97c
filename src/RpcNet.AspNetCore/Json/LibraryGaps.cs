using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using RpcNet.JsonForms;

namespace RpcNet.AspNetCore.Json;

/// <summary>The types that System.Text.Json silently changes. It reverses a stack, and reads some structs as zero.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2060", Justification = "Only MapRpcService leads here, and it warns.")]
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Only MapRpcService leads here, and it warns.")]
[UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only MapRpcService leads here, and it warns.")]
internal sealed class LibraryGaps : JsonConverterFactory
{
    /// <summary>Puts a stack that has been read into the order of its JSON, and refuses what can't be repaired.</summary>
    public static void Repair(JsonTypeInfo type)
    {
        if (type.Type == typeof(Complex))
        {
            type.OnDeserialized += static _ => throw Refusal(nameof(Complex));
        }
        else if (type.Kind == JsonTypeInfoKind.Enumerable)
        {
            var find = typeof(LibraryGaps).GetMethod(nameof(FindRepair))!;
            type.OnDeserialized += (Action<object>?)find.MakeGenericMethod(type.ElementType!).Invoke(null, [type.Type]);
        }
    }

    /// <summary>
    /// System.Text.Json creates a struct without its constructor, so a read-only member would stay zero. The receiver calls that
    /// constructor with the value that's stored here.
    /// </summary>
    public static void RestoreArgument(Type owner, JsonPropertyInfo property)
    {
        if (property is not { Set: null, AssociatedParameter: null, Get: not null, AttributeProvider: MemberInfo member }
            || !new SettableMembers(owner).Contains(member: null, member.Name))
        {
            return;
        }

        var storage = member as FieldInfo ?? owner.GetField($"<{member.Name}>k__BackingField", BindingFlags.Instance | BindingFlags.NonPublic);
        property.Set = storage is null ? (_, _) => throw new JsonException($"{owner.Name} needs [JsonConstructor].") : storage.SetValue;
    }

    public override bool CanConvert(Type typeToConvert) => typeToConvert == typeof(BigInteger) || typeToConvert == typeof(Rune);

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        typeToConvert == typeof(Rune)
            ? new TextConverter<Rune>(static text => text.EnumerateRunes().Single(), static rune => rune.ToString())
            : new TextConverter<BigInteger>(
                static text => BigInteger.Parse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture),
                static number => number.ToString(CultureInfo.InvariantCulture));

    public static Action<object>? FindRepair<T>(Type type)
    {
        var isStack = type.IsAssignableTo(typeof(Stack<T>)) || type.IsAssignableTo(typeof(ConcurrentStack<T>))
            || type.IsAssignableTo(typeof(IImmutableStack<T>));
        return isStack ? Reverse<T> : null;
    }

    private static void Reverse<T>(object collection)
    {
        var items = ((IEnumerable<T>)collection).ToArray();
        switch (collection)
        {
            case Stack<T> stack:
                stack.Clear();
                Array.ForEach(items, stack.Push);
                break;
            case ConcurrentStack<T> stack:
                stack.Clear();
                stack.PushRange(items);
                break;
            case var _ when items.Length > 1:
                throw Refusal(nameof(ImmutableStack));
        }
    }

    private static JsonException Refusal(string type) =>
        new($"System.Text.Json would change this {type}. Give the member a [JsonConverter].");

    private sealed class TextConverter<T>(Func<string, T> parse, Func<T, string> format) : JsonConverter<T>
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType is JsonTokenType.String or JsonTokenType.Number && reader.ValueSpan.Length <= JsonDialect.Http.MaxScalarBytes
                ? parse(PayloadWriter.Decode(reader))
                : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => writer.WriteStringValue(format(value));
    }
}
