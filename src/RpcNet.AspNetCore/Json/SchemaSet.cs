using System.Text.Json.Nodes;
using RpcNet.JsonForms;

namespace RpcNet.AspNetCore.Json;

/// <summary>Describes forms for OpenAPI, and keeps the named schemas that they refer to. Not for concurrent use.</summary>
internal sealed class SchemaSet
{
    public JsonObject Components { get; } = [];

    /// <summary>The names to use in place of those that mean another schema in the document.</summary>
    public IReadOnlyDictionary<string, string>? Renamed { get; init; }

    /// <summary>Adds a description to a schema, if there's one.</summary>
    public static JsonObject Explain(JsonObject schema, string? description)
    {
        if (description is not null)
        {
            schema["description"] = schema["description"] is { } own ? $"{description} {own}" : description;
        }

        return schema;
    }

    /// <summary>Returns the JSON Schema of a form.</summary>
    /// <remarks>If a wide integer could also be a number, Kiota would expect one, and read the text as null.</remarks>
    public JsonObject Describe(JsonForm form) => Refer(form.Type, () => form switch
    {
        NullableForm => OrNull(Describe(form.NotNull)),
        IntegerForm { IsWide: true } wide => new() { ["type"] = "string", ["format"] = wide.ApiFormat },
        ScalarForm { Kind: "integer", ApiFormat: null } => new() { ["type"] = "string", ["pattern"] = "^-?[0-9]+$" },
        ScalarForm { ApiFormat: null } scalar => new() { ["type"] = scalar.Kind },
        ScalarForm scalar => new() { ["type"] = scalar.Kind, ["format"] = scalar.ApiFormat },
        EnumForm { IsFlags: true } flags =>
            new() { ["type"] = "string", ["description"] = $"Any of {string.Join(", ", flags.Names)}, separated by commas." },
        EnumForm choice => new() { ["type"] = "string", ["enum"] = new JsonArray([.. choice.Names.Select(static n => (JsonNode)n)]) },
        ListForm { Places: { } places } => new()
        {
            ["type"] = "array",
            ["items"] = new JsonObject { ["anyOf"] = new JsonArray([.. places.Select(Describe).DistinctBy(static s => s.ToJsonString())]) },
            ["minItems"] = places.Length,
            ["maxItems"] = places.Length,
        },
        ListForm list => new() { ["type"] = "array", ["items"] = Describe(list.Items) },
        DictionaryForm dictionary => new() { ["type"] = "object", ["additionalProperties"] = Describe(dictionary.Values) },
        ObjectForm members => DescribeMembers(members),
        UnionForm union => DescribeUnion(union),
        LibraryForm library => library.Describe(),
        _ => [],
    });

    /// <summary>Returns a reference to a type's schema. It's added before it's described, so that a type can contain itself.</summary>
    /// <param name="type">The type; null returns the schema itself.</param>
    /// <param name="describe">Creates the schema.</param>
    /// <param name="derived">The derived type, for a case of a union.</param>
    public JsonObject Refer(Type? type, Func<JsonObject> describe, Type? derived = null)
    {
        if (type is null)
        {
            return describe();
        }

        // The application's other endpoints describe the same type under its short name, with other rules.
        var name = QualifiedNameOf(type) + (derived is null ? "" : derived == type ? "Base" : NameOf(derived, type.Namespace));
        return Refer(name, () => Explain(describe(), XmlComments.SummaryOf(derived ?? type)));
    }

    public JsonObject Refer(string name, Func<JsonObject> describe)
    {
        // OpenAPI allows only these characters.
        name = string.Concat(name.Select(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' ? $"{c}" : $"_{(int)c:X4}"));
        name = Renamed?.GetValueOrDefault(name) ?? name;
        if (Components.TryAdd(name, null))
        {
            Components[name] = describe();
        }

        return new JsonObject { ["$ref"] = $"#/components/schemas/{name}" };
    }

    public JsonObject DescribeObject(IEnumerable<JsonMember> members, Func<JsonMember, string?> explain)
    {
        var (properties, required) = (new JsonObject(), new JsonArray());
        foreach (var member in members.Where(static m => m.Form is not null))
        {
            var property = properties[member.Name] = Explain(Describe(member.Form!), explain(member));
            if (member.IsRead != member.IsWritten)
            {
                property[member.IsRead ? "writeOnly" : "readOnly"] = true;
            }

            if (member.IsRequired)
            {
                required.Add((JsonNode)member.Name);
            }
        }

        return required.Count == 0 ? new() { ["type"] = "object", ["properties"] = properties } : new() { ["type"] = "object", ["properties"] = properties, ["required"] = required };
    }

    private static JsonObject OrNull(JsonObject schema)
    {
        if (schema["type"] is JsonValue type)
        {
            schema["type"] = new JsonArray(type.DeepClone(), "null");
            return schema;
        }

        var hasNull = schema.Count == 0 || (schema["type"] is JsonArray types && types.Any(static t => (string?)t == "null"));
        return hasNull ? schema : new JsonObject { ["oneOf"] = new JsonArray(new JsonObject { ["type"] = "null" }, schema) };
    }

    private JsonObject DescribeMembers(ObjectForm form, string? except = null) =>
        DescribeObject(form.Members.All.Where(m => m.Name != except), static member => XmlComments.SummaryOf(member.Declaration));

    private JsonObject DescribeUnion(UnionForm union)
    {
        var distinct = union.Cases.DistinctBy(static c => c.Form).ToArray();
        var cases = Array.ConvertAll(distinct, c => Refer(union.Type, () => DescribeCase(c, union.Discriminator), c.Form.Type));
        if (Array.Exists(union.Cases, static c => c.Name is null))
        {
            return new JsonObject { ["anyOf"] = new JsonArray(cases) };
        }

        var mapping =
            new JsonObject(distinct.Zip(cases, static (c, reference) => KeyValuePair.Create(c.Name!, reference["$ref"]!.DeepClone()))!);
        return new JsonObject
        {
            ["oneOf"] = new JsonArray(cases),
            ["discriminator"] = new JsonObject { ["propertyName"] = union.Discriminator, ["mapping"] = mapping },
        };
    }

    private JsonObject DescribeCase(UnionForm.Case derived, string discriminator)
    {
        var schema = DescribeMembers(derived.Members!, except: derived.Name is null ? null : discriminator);
        if (derived.Name is not null)
        {
            var value = derived.Mark is int number ? (JsonNode)number : derived.Name;
            var kind = derived.Mark is int ? "integer" : "string";
            var property = new JsonObject { ["type"] = kind, ["enum"] = new JsonArray(value), ["default"] = value.DeepClone() };
            schema["properties"]!.AsObject().Insert(0, discriminator, property);
            (schema["required"] ??= new JsonArray()).AsArray().Insert(0, discriminator);
        }

        return schema;
    }

    /// <summary>Type arguments keep their namespaces if they have others, so that Page&lt;V1.Order&gt; and Page&lt;V2.Order&gt; differ.</summary>
    private static string QualifiedNameOf(Type type) => $"{(type.Namespace is null ? "" : $"{type.Namespace}.")}{NameOf(type, type.Namespace)}";

    private static string NameOf(Type type, string? space) => type switch
    {
        { IsArray: true } => $"ArrayOf{NameOf(type.GetElementType()!, space)}",
        _ => (type.Namespace == space || type.Namespace?.StartsWith("System", StringComparison.Ordinal) == true ? "" : type.Namespace?.Replace(".", "", StringComparison.Ordinal))
            + (type.DeclaringType is { } outer ? outer.Name.Split('`')[0] : "")
            + type.Name.Split('`')[0]
            + (type.IsGenericType ? $"Of{string.Join("And", type.GenericTypeArguments.Select(a => NameOf(a, space)))}" : ""),
    };
}
