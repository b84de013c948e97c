using System.Globalization;

namespace RpcNet.Generators.Baseline;

/// <summary>Reads rpc.contract.json of versions 1 and 2.</summary>
internal sealed class BaselineReader
{
    private readonly JsonFields _types;

    private BaselineReader(JsonFields types) => _types = types;

    /// <exception cref="FormatException">The text isn't a valid baseline. The message says where.</exception>
    public static ContractBaseline Read(string text)
    {
        var json = new JsonReader(text);
        var root = json.ReadDocument() as JsonFields ?? throw new FormatException("the file must be an object");
        return root.Get<string>("version") switch
        {
            "1" => ReadServices(root, new ContractBaseline { HasOnlyNames = true }, ReadNames),
            "2" => json.Duplicate is { } duplicate ? throw duplicate : new BaselineReader(root.Get<JsonFields>("types")).ReadAll(root),
            var other => throw new FormatException($"it has version {other}, but this release of RpcNet reads only 1 and 2"),
        };
    }

    private static ContractBaseline ReadServices(JsonFields root, ContractBaseline baseline, Func<JsonFields, BaselineMethod> read)
    {
        var services = root.Get<JsonFields>("services");
        foreach (var name in services.Values.Keys)
        {
            var methods = services.Get<JsonFields>(name);
            baseline.Services[name] = new(methods.Values.Keys.ToDictionary(static m => m, m => read(methods.Get<JsonFields>(m))), StringComparer.Ordinal);
        }

        return baseline;
    }

    private static BaselineMethod ReadNames(JsonFields method) => new(
        method.Get<string>("kind"),
        [.. method.Items<string>("arguments").Select(static (type, i) => new BaselineValue(type) { Name = $"argument {i + 1}" })],
        method.Find<string>("input") is { } input ? new(input) : null,
        method.Find<string>("result") is { } result ? new(result) : null,
        []);

    private ContractBaseline ReadAll(JsonFields root)
    {
        var baseline = ReadServices(root, new ContractBaseline { LacksInlineTags = root.Find<string>("revision") is null }, ReadMethod);
        foreach (var name in _types.Values.Keys)
        {
            baseline.Types[name] = ReadType(_types.Get<JsonFields>(name));
        }

        return baseline;
    }

    private BaselineMethod ReadMethod(JsonFields method)
    {
        method.AllowOnly("kind", "arguments", "input", "result", "errors");
        return new(
            method.Get<string>("kind"), ReadList(method, "arguments", ReadValue), Find(method, "input"), Find(method, "result"), ReadList(method, "errors", ReadValue));
    }

    private BaselineType ReadType(JsonFields type)
    {
        type.AllowOnly("kind", "format", "messagePackObject", "key", "element", "members", "cases", "fallback");
        var name = type.Get<string>("kind");
        if (!Enum.IsDefined(typeof(WireKind), name) || !Enum.TryParse(name, out WireKind kind))
        {
            throw type.Error($"the kind \"{name}\" isn't known");
        }

        return new(kind)
        {
            Format = type.Find<string>("format"),
            IsAttributed = type.Find<bool>("messagePackObject"),
            Key = Find(type, "key"),
            Element = Find(type, "element"),
            Members = ReadList(type, "members", kind == WireKind.Enum ? ReadLabel : ReadValue),
            Cases = ReadList(type, "cases", ReadValue),
            Fallback = Find(type, "fallback"),
        };
    }

    private static List<BaselineValue> ReadList(JsonFields owner, string name, Func<JsonFields, BaselineValue> read)
    {
        var seen = new HashSet<(string, string)>();
        return [.. owner.Items<JsonFields>(name).Select(item =>
            read(item) is var value && seen.Add((item.Get<string>("name"), value.Identity)) ? value : throw item.Error($"\"{value.Name}\" appears twice"))];
    }

    private BaselineValue? Find(JsonFields owner, string name) => owner.Find<JsonFields>(name) is { } value ? ReadValue(value) : null;

    private BaselineValue ReadValue(JsonFields value)
    {
        var annotated = value.Get<string>("type");
        var type = annotated.TrimEnd('?');
        return ReadLabel(value) with
        {
            Type = _types.Values.ContainsKey(type) || BaselineType.ScalarFormat(type) is not null ? type : throw value.Error($"\"{type}\" isn't in \"types\""),
            Null = type != annotated ? NullUse.Sent : value.Find<bool>("acceptsNull") ? NullUse.Accepted : NullUse.Refused,
            IsOptional = value.Find<bool>("optional"),
            SkipsNil = value.Find<bool>("skipsNil"),
            Resumes = value.Find<bool>("resumes"),
        };
    }

    private static BaselineValue ReadLabel(JsonFields value)
    {
        value.AllowOnly("name", "wireName", "number", "type", "optional", "acceptsNull", "skipsNil", "resumes");
        return new("")
        {
            Name = value.Find<string>("name") ?? "",
            WireName = value.Find<string>("wireName"),
            Number = value.Find<string>("number") is not { } text ? null
                : decimal.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number
                : throw value.Error("\"number\" must be an integer"),
        };
    }
}
