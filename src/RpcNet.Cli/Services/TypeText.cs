using RpcNet.Cli.Commands;
using RpcNet.Descriptions.Internal;
using RpcNet.JsonForms;

namespace RpcNet.Cli.Services;

/// <summary>Writes the types of messages for people: <c>string</c>, <c>Order[]</c>, <c>"Red" | "Green"</c>.</summary>
internal sealed class TypeText
{
    private readonly List<(string Name, Schema Schema)> _types = [];

    /// <summary>Returns a type's text, and notes the types that it refers to.</summary>
    public string Format(Schema schema)
    {
        var text = schema.DefinitionName is { } name ? Note(name, schema.Resolved) : FormatNotNull(schema.Resolved);
        return schema.AllowsNull && !schema.IsAny ? $"{text}?" : text;
    }

    /// <summary>Writes the noted types, each once, with those that they refer to.</summary>
    public void WriteTypes(TextWriter output)
    {
        // The list grows while it's written.
        for (var i = 0; i < _types.Count; i++)
        {
            var (name, schema) = _types[i];
            output.WriteLine();
            if (schema.Cases is { } cases)
            {
                output.WriteLine($"{name}: one of");
                foreach (var derived in cases)
                {
                    output.WriteLine($"  {(derived.Name is null ? "" : $"\"$type\": \"{derived.Name}\", and ")}{Format(derived.Schema)}");
                }
            }
            else if (schema.Members is { } members)
            {
                output.WriteLine(name);
                WriteMembers(members, output);
            }
            else
            {
                output.WriteLine($"{name}: {FormatNotNull(schema)}");
            }
        }
    }

    public void WriteMembers(SchemaMembers members, TextWriter output)
    {
        var width = members.All.Max(static m => (int?)Cells.Count(m.Name)) ?? 0;
        foreach (var member in members.All)
        {
            output.WriteLine($"  {Cells.Pad(member.Name, width)}  {Format(member.Schema)}{(member.IsRequired || member.Schema.AllowsNull ? "" : ", optional")}");
        }
    }

    private string Note(string name, Schema schema)
    {
        if (!_types.Exists(t => t.Name == name))
        {
            _types.Add((name, schema));
        }

        return name;
    }

    private string FormatNotNull(Schema schema) => schema switch
    {
        { NotNull: EnumForm names } => string.Join(" | ", names.Names.Select(static n => $"\"{n}\"")),
        { NotNull: DictionaryForm { Values: Schema values } map } =>
            $"map of {(map.Keys is Schema keys ? $"{Format(keys)} to " : "")}{Format(values)}",
        { NotNull: ListForm { Places: { } places } } => $"[{string.Join(", ", places.Cast<Schema>().Select(Format))}]",
        { NotNull: ListForm { Items: Schema items } } => $"{Format(items)}[]",
        { Wire: "binary" or Keywords.Raw } => "bytes in base64",
        { Wire: "timestamp" or "timestamp-offset" or "clock-time" } => "date and time",
        { Kind: "string", Wire: { } other } => other,
        { IsAny: true } => "any value",
        { NotNull: IntegerForm whole } when whole.Least > int.MinValue || whole.Most < int.MaxValue =>
            $"integer from {whole.Least} to {whole.Most}",
        _ => schema.Kind ?? "object",
    };
}
