using System.Globalization;

namespace RpcNet.Generators.Baseline;

/// <summary>Writes rpc.contract.json, with one line for each parameter and member. Analyzers can't reference a JSON library.</summary>
internal static class BaselineJson
{
    public static string Write(ContractBaseline baseline) => Object(
        ("version", "2"),
        ("revision", "1"),
        ("services", Map(baseline.Services, static methods => Map(methods, Method))),
        ("types", Map(baseline.Types, Type))) + "\n";

    private static string Method(BaselineMethod method) => Object(
        ("kind", Quote(method.Kind)),
        ("arguments", List(method.Arguments)),
        ("input", Value(method.Input)),
        ("result", Value(method.Result)),
        ("errors", List(method.Errors)));

    private static string Type(BaselineType type) => Object(
        ("kind", Quote(type.Kind.ToString())),
        ("format", Quote(type.Format)),
        ("messagePackObject", Flag(type.IsAttributed)),
        ("key", Value(type.Key)),
        ("element", Value(type.Element)),
        ("members", List(type.Members)),
        ("cases", List(type.Cases)),
        ("fallback", Value(type.Fallback)));

    private static string? Value(BaselineValue? value) => value is null ? null : "{ " + string.Join(", ", Fields(
        ("name", value.Name.Length == 0 ? null : Quote(value.Name)),
        ("wireName", Quote(value.WireName)),
        ("number", value.Number?.ToString(CultureInfo.InvariantCulture)),
        ("type", value.Type.Length == 0 ? null : Quote(value.AnnotatedType)),
        ("optional", Flag(value.IsOptional)),
        ("acceptsNull", Flag(value.Null == NullUse.Accepted)),
        ("skipsNil", Flag(value.SkipsNil)),
        ("resumes", Flag(value.Resumes)))) + " }";

    private static string? List(IReadOnlyList<BaselineValue> values) => values.Count == 0 ? null : Block('[', values.Select(Value), ']');

    private static string Map<T>(IDictionary<string, T> entries, Func<T, string?> write) =>
        entries.Count == 0 ? "{}" : Object([.. entries.Select(e => (e.Key, write(e.Value)))]);

    private static string Object(params (string Name, string? Json)[] fields) => Block('{', Fields(fields), '}');

    private static IEnumerable<string> Fields(params (string Name, string? Json)[] fields) =>
        fields.Where(static f => f.Json is not null).Select(static f => $"{Quote(f.Name)}: {f.Json}");

    private static string Block(char open, IEnumerable<string?> items, char close) =>
        $"{open}\n  {string.Join(",\n", items).Replace("\n", "\n  ")}\n{close}";

    private static string? Flag(bool value) => value ? "true" : null;

    private static string? Quote(string? value) => value is null ? null : "\"" + string.Concat(value.Select(static c => c switch
    {
        '"' or '\\' => "\\" + c,
        < ' ' => "\\u" + ((int)c).ToString("x4", CultureInfo.InvariantCulture),
        _ => c.ToString(),
    })) + "\"";
}
