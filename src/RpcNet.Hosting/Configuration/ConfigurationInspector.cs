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
    private readonly SettingOrigins? _origins;
    private readonly Dictionary<string, string?> _sound = new(StringComparer.OrdinalIgnoreCase);

    private ConfigurationInspector(IConfiguration section, OptionsModel? model, string path, FormerSection? former, SettingOrigins? origins)
    {
        _origins = origins;
        Former = former;
        _complaints.AddRange(former?.Complaints ?? []);
        _warnings.AddRange(former?.Warnings ?? []);
        Visit(former?.Rest ?? section, model ?? OptionsModel.Root, path, relative: string.Empty);
        Sound = new ConfigurationBuilder().AddInMemoryCollection(_sound).Build();
    }

    /// <summary>The keys that only version 0.1 had; null if all keys are today's.</summary>
    public FormerSection? Former { get; }

    /// <summary>What is wrong, each naming key, value and what is accepted.</summary>
    public IReadOnlyList<string> Complaints => _complaints;

    /// <summary>The values that may not mean what was intended.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The keys that can be bound, relative to the section, with their values in the form that the binder reads.</summary>
    public IConfiguration Sound { get; }

    /// <param name="section">The section; its path begins every complaint.</param>
    /// <param name="model">What the section holds; null takes all of RpcNet.</param>
    /// <param name="place">Where the section would be below RpcNet, such as "Servers:admin:"; empty for RpcNet itself.</param>
    /// <param name="origins">Where the values come from; null if that isn't known.</param>
    public static ConfigurationInspector Inspect(IConfiguration section, OptionsModel? model = null, string place = "", SettingOrigins? origins = null)
    {
        var path = (section as IConfigurationSection)?.Path ?? string.Empty;
        var inspector = new ConfigurationInspector(section, model, path, former: null, origins);

        // Every former key causes a complaint, so other applications needn't spend their start on the table of those keys.
        return inspector._complaints.Count == 0 ? inspector : new ConfigurationInspector(section, model, path, new FormerSection(section, path, place), origins);
    }

    private static string Join(string parent, string child) => parent.Length == 0 ? child : $"{parent}:{child}";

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
        else if (GetValue(child, path) is { } text && (model.Type == typeof(string) || TypedText.Clean(text).Length > 0))
        {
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
    }

    /// <summary>A list of texts has numbered keys, or is one text. Where sources use both forms, the later source counts.</summary>
    private void VisitList(IConfigurationSection list, string path, string relative)
    {
        List<(string Text, int Rank)> items = [];
        var hasText = TypedText.Clean(list.Value ?? "").Length > 0 && !RefuseSecret(path, list.Value!);
        foreach (var child in list.GetChildren())
        {
            var childPath = Join(path, child.Key);
            if (!int.TryParse(child.Key, NumberStyles.None, CultureInfo.InvariantCulture, out _))
            {
                _complaints.Add($"{childPath}: {path} is a list; its keys are 0, 1, 2, …");
            }
            else if (GetValue(child, childPath) is { } text && !RefuseSecret(childPath, text))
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

        int GetRank(string key) => _origins?.GetRank(key) ?? 0;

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

    private string? GetValue(IConfigurationSection setting, string path)
    {
        if (!setting.GetChildren().Any())
        {
            return setting.Value;
        }

        _complaints.Add($"{path} takes one value, not a section.");
        return null;
    }
}
