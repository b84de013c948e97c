using System.Text.Json.Nodes;

namespace RpcNet.AspNetCore.Json;

/// <summary>The named schemas that an OpenAPI operation refers to. Not for concurrent use.</summary>
internal sealed class SchemaSet
{
    public JsonObject Components { get; } = [];

    /// <summary>Adds a description to a schema, if there's one.</summary>
    public static JsonObject Explain(JsonObject schema, string? description)
    {
        if (description is not null)
        {
            schema["description"] = schema["description"] is { } own ? $"{description} {own}" : description;
        }

        return schema;
    }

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
            var property = properties[member.Name] = Explain(member.Form!.Describe(this), explain(member));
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
