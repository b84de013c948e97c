using System.Globalization;
using Microsoft.Extensions.Configuration;
using RpcNet.Input;
using RpcNet.Validation;

namespace RpcNet.Hosting.Configuration;

/// <summary>
/// Compares a configuration section with the options: unknown keys and values that cannot be read become complaints, the rest
/// can be bound without an exception, so that all problems come to light at once.
/// </summary>
internal sealed class ConfigurationInspector
{
    private readonly List<string> _complaints = [];
    private readonly List<string> _warnings = [];
    private readonly List<string> _unset = [];
    private readonly SettingOrigins? _origins;
    private readonly Dictionary<string, string?> _sound = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string?> _entries = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string> _entryKeys = new(StringComparer.OrdinalIgnoreCase);

    private ConfigurationInspector(IConfiguration section, OptionsModel? model, SettingOrigins? origins)
    {
        _origins = origins;
        var path = (section as IConfigurationSection)?.Path ?? string.Empty;
        Visit(section, model ?? OptionsModel.Root, path, relative: string.Empty);
        Sound = new ConfigurationBuilder().AddInMemoryCollection(_sound).AddInMemoryCollection(_entries).Build();
    }

    /// <summary>What is wrong, each naming key, value and what is accepted.</summary>
    public IReadOnlyList<string> Complaints => _complaints;

    /// <summary>The values that may not mean what was intended.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The paths of the keys that are empty or null, and so keep their defaults.</summary>
    public IReadOnlyList<string> Unset => _unset;

    /// <summary>The keys that can be bound, relative to the section, with their values in the form that the binder reads.</summary>
    public IConfiguration Sound { get; }

    /// <param name="section">The section; its path begins every complaint.</param>
    /// <param name="model">What the section holds; null takes all of RpcNet.</param>
    /// <param name="origins">Where the values come from; null if that isn't known.</param>
    public static ConfigurationInspector Inspect(IConfiguration section, OptionsModel? model = null, SettingOrigins? origins = null) =>
        new(section, model, origins);

    private static string Join(string parent, string child) => parent.Length == 0 ? child : $"{parent}:{child}";

    private static bool IsIndex(string key) => int.TryParse(key, NumberStyles.None, CultureInfo.InvariantCulture, out _);

    private static bool HasOnlyAName(IConfiguration map, IConfigurationSection entry)
    {
        if (!EmptyPermissions.IsEmpty(entry.Value) || entry.GetChildren().Any())
        {
            return false;
        }

        // A number can be an agent's name, but a list begins at 0.
        var isItemOfAList = IsIndex(entry.Key) && map.GetChildren().Any(static sibling => sibling.Key == "0");
        return !isItemOfAList;
    }

    private int GetRank(string key) => _origins?.GetRank(key) ?? 0;

    private void Visit(IConfiguration section, OptionsModel model, string path, string relative)
    {
        foreach (var child in section.GetChildren())
        {
            var childPath = Join(path, child.Key);
            switch (model.Kind)
            {
                case OptionsKind.Section when model.Find(child.Key) is { } known:
                    VisitKnown(child, known, childPath, Join(relative, known.Name));
                    break;
                case OptionsKind.Section:
                    _complaints.Add($"{childPath} is not a setting of RpcNet. {KeyHints.Suggest(child.Key, model, path)}");
                    break;
                case OptionsKind.Map when EmptyPermissions.IsPermission(relative) && HasOnlyAName(section, child):
                    VisitEmptyPermission(child, childPath, relative);
                    break;
                case OptionsKind.Map when IsIndex(child.Key) && model.Element!.Kind == OptionsKind.Value && child.Value is { } entry:
                    VisitEntry(section, child.Key, TypedText.Clean(entry), path, relative);
                    break;
                default:
                    VisitKnown(child, model.Element!, childPath, Join(relative, TypedText.Clean(child.Key)));
                    break;
            }
        }
    }

    private void VisitKnown(IConfigurationSection child, OptionsModel model, string path, string relative)
    {
        if (model.Kind == OptionsKind.List)
        {
            VisitList(child, path, relative);
        }
        else if (model.Kind != OptionsKind.Value)
        {
            if (TypedText.Clean(child.Value ?? "").Length > 0)
            {
                var example = model is { Kind: OptionsKind.Map, Element.Kind: OptionsKind.Value } ? $" Set one key for each entry, as {path}:<name>." : "";
                _complaints.Add($"{path} = '{child.Value}': is a section and takes no value of its own.{example}");
            }

            Visit(child, model, path, relative);
        }
        else if (HasOneValue(child, path))
        {
            VisitValue(child.Value, model, path, relative);
        }
    }

    private void VisitValue(string? text, OptionsModel model, string path, string relative)
    {
        // Helm and Compose write an unset variable as an empty one. But an entry of a map, such as a tag, may have an empty value.
        var mayBeEmpty = model.Property is null || model.Name == nameof(RpcNetIdentityOptions.Password);
        if (text is null || (!mayBeEmpty && TypedText.Clean(text).Length == 0))
        {
            LeaveUnset(text, model, path);
            return;
        }

        var read = model.Read(text);
        if (!read.IsValid)
        {
            _complaints.Add($"{path} = '{text}': {read.Problem}.");
            return;
        }

        _sound[relative] = Convert.ToString(read.Value, CultureInfo.InvariantCulture);
        if (read.Warning is { } warning)
        {
            _warnings.Add(OptionRules.Explain(path, text, warning));
        }
    }

    private void VisitEmptyPermission(IConfigurationSection entry, string path, string map)
    {
        var overridden = _origins?.ListValues(path) ?? [];
        if (EmptyPermissions.ChooseName(map, TypedText.Clean(entry.Key), entry.Value is null, overridden) is { } name)
        {
            _sound.TryAdd(Join(map, name), "");
        }
        else
        {
            _unset.Add(path);
        }
    }

    private void LeaveUnset(string? text, OptionsModel model, string path)
    {
        // For other settings, an empty value is the only way to take back the value of an earlier source.
        var alwaysHasValue = model.Type.IsValueType && model.Property!.PropertyType == model.Type;
        if (alwaysHasValue && text is null)
        {
            _warnings.Add($"{path} is null, so its default applies. Null doesn't mean off or unlimited: set a value, or remove the key.");
        }
        else if (alwaysHasValue && _origins?.HasValue(path) == true)
        {
            _warnings.Add($"{path} is empty, so its default applies instead of the value in an earlier source, such as appsettings.json.");
        }
        else
        {
            _unset.Add(path);
        }
    }

    /// <summary>Reads an item of a map that is written as a list, as in <c>"Tags": ["role=worker"]</c>. A later source wins.</summary>
    private void VisitEntry(IConfiguration map, string index, string text, string path, string relative)
    {
        var key = Join(path, index);
        if (text.Length == 0)
        {
            _unset.Add(key);
            return;
        }

        var parts = text.Split('=', 2, StringSplitOptions.TrimEntries);
        if (parts is not [[_, ..] name, var value] || name.Contains(':', StringComparison.Ordinal))
        {
            _sound[Join(relative, index)] = text;
            _warnings.Add(OptionRules.Explain(key, text, $"is an entry with the name {index}. In a list, write each entry as name=value"));
            return;
        }

        if (value.Contains('=', StringComparison.Ordinal))
        {
            _warnings.Add(OptionRules.Explain(key, text, $"is one entry, with the name {name}. Give each entry its own item"));
        }

        // A later source takes a permission back even with null.
        if (EmptyPermissions.IsPermission(relative) && GetRank(Join(path, name)) > GetRank(key))
        {
            return;
        }

        var entry = Join(relative, name);
        var rival = _entryKeys.GetValueOrDefault(entry) ?? (map[name] is null ? null : Join(path, name));
        if (rival is null || GetRank(rival) < GetRank(key))
        {
            _entries[entry] = TypedText.Clean(value);
            _entryKeys[entry] = key;
        }
        else if (GetRank(rival) == GetRank(key))
        {
            _complaints.Add($"{key} and {rival} both set the entry '{name}'; keep one of them.");
        }
    }

    /// <summary>A list of texts has numbered keys, or is one text. Where sources use both forms, the later source counts.</summary>
    private void VisitList(IConfigurationSection list, string path, string relative)
    {
        List<(string Text, int Rank)> items = [];
        var hasText = TypedText.Clean(list.Value ?? "").Length > 0 && !RefuseSecret(path, list.Value!);
        foreach (var child in list.GetChildren())
        {
            var childPath = Join(path, child.Key);
            if (!IsIndex(child.Key))
            {
                _complaints.Add($"{childPath}: {path} is a list; its keys are 0, 1, 2, …");
            }
            else if (HasOneValue(child, childPath) && child.Value is { } text && !RefuseSecret(childPath, text))
            {
                items.Add((text, hasText ? GetRank(childPath) : 0));
            }
        }

        if (hasText && GetRank(path) is var rank)
        {
            items.RemoveAll(item => item.Rank < rank);
            if (items.TrueForAll(item => item.Rank == rank))
            {
                items.Insert(0, (list.Value!, rank));
            }
        }

        foreach (var (index, text) in items.SelectMany(static item => Split(item.Text)).Index())
        {
            _sound[Join(relative, index.ToString(CultureInfo.InvariantCulture))] = text;
        }

        // In pieces, what may be a secret couldn't be recognized and hidden.
        static string[] Split(string text) => ListText.Split(text) is var all && all.Length > 1 && InputSecrets.HideSuspected(text) != text ? [text] : all;
    }

    private bool RefuseSecret(string path, string text)
    {
        if (MisplacedSecrets.Complain(path, text) is not { } complaint)
        {
            return false;
        }

        _complaints.Add(complaint);
        return true;
    }

    private bool HasOneValue(IConfigurationSection setting, string path)
    {
        if (!setting.GetChildren().Any())
        {
            return true;
        }

        _complaints.Add($"{path} takes one value, not a section.");
        return false;
    }
}
