using Microsoft.Extensions.Configuration;
using RpcNet.Input;
using RpcNet.Validation;

namespace RpcNet.Hosting.Configuration;

/// <summary>Takes the keys of <see cref="FormerSettings"/> out of a configuration section, and applies them.</summary>
internal sealed class FormerSection
{
    private readonly List<(FormerSetting Setting, string[] Names, object Value)> _values = [];
    private readonly List<string> _complaints = [];
    private readonly List<string> _warnings = [];
    private readonly List<string> _ignored = [];

    /// <param name="section">The section.</param>
    /// <param name="path">Its path, for messages.</param>
    /// <param name="place">Where it would be below RpcNet, such as "Servers:admin:"; empty for RpcNet itself.</param>
    public FormerSection(IConfiguration section, string path, string place)
    {
        var prefix = path.Length == 0 ? "" : $"{path}:";
        var rest = new List<KeyValuePair<string, string?>>();
        foreach (var (key, text) in Flatten(section, ""))
        {
            var parts = (place + key).Split(':');
            if (FormerSettings.Find(place + key) is { } setting)
            {
                Read(setting, parts, key, text);
            }
            else if (!string.IsNullOrEmpty(text) || !FormerSettings.HasSection(parts))
            {
                rest.Add(new(key, text));
            }
        }

        _ignored.Sort(StringComparer.Ordinal);
        Rest = new ConfigurationBuilder().AddInMemoryCollection(rest).Build();

        void Read(FormerSetting setting, string[] parts, string key, string? text)
        {
            // An empty value unsets a key, but an empty filter matches all members.
            if (text is null || (TypedText.Clean(text).Length == 0 && setting.Key != FormerSettings.WorkerFilter))
            {
                return;
            }

            var model = OptionsModel.Of(setting.Key.Split(':')[^1], setting.Type);
            var read = model.Read(text);
            if (setting.Apply is null)
            {
                _ignored.Add(prefix + key);
            }
            else if (!setting.TakesAnyText && MisplacedSecrets.Complain(prefix + key, text) is { } secret)
            {
                _complaints.Add(secret);
            }
            else if (read.Problem is { } complaint)
            {
                _complaints.Add(OptionRules.Explain(prefix + key, text, complaint));
            }
            else if (setting.GetSuccessor(parts)?[place.Length..] is { } successor && section[successor] is { Length: > 0 } other && !read.Value.Equals(model.Read(other).Value))
            {
                _complaints.Add($"{prefix}{key} and {prefix}{successor} are both set, and differ. The second replaces the first; keep one of them.");
            }
            else
            {
                _values.Add((setting, setting.GetNames(parts), read.Value));
                if (read.Warning is { } warning)
                {
                    _warnings.Add(OptionRules.Explain(prefix + key, text, warning));
                }
            }
        }
    }

    /// <summary>The section without the former keys.</summary>
    public IConfiguration Rest { get; }

    /// <summary>What is wrong with the former keys.</summary>
    public IReadOnlyList<string> Complaints => _complaints;

    /// <summary>The values that may not mean what was intended.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>The paths of the keys that have no effect.</summary>
    public IReadOnlyList<string> Ignored => _ignored;

    public void Apply(RpcNetOptions options)
    {
        foreach (var (setting, names, value) in _values.OrderBy(static v => FormerSettings.All.IndexOf(v.Setting)))
        {
            setting.Apply!(options, names, value);
        }
    }

    private static IEnumerable<(string Key, string? Text)> Flatten(IConfiguration section, string prefix) =>
        section.GetChildren().SelectMany(child => Flatten(child, $"{prefix}{child.Key}:").Prepend((prefix + child.Key, child.Value)));
}
