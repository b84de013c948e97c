using System.Collections;
using RpcNet.Cluster;
using RpcNet.Validation;

namespace RpcNet.Hosting.Configuration;

/// <summary>Refuses a secret in a setting that takes a path, a name or an address, before it reaches the file system, DNS or a peer.</summary>
internal static class MisplacedSecrets
{
    /// <summary>Returns the complaints about secrets, followed by those about other settings. None of them repeats a secret.</summary>
    public static List<string> Check(object options, OptionsModel model, string path, IEnumerable<string> complaints)
    {
        var found = ListTexts(options, model, path).Where(static s => InputSecrets.Describe(s.Value) is not null).ToList();

        // The paths that follow from a folder aren't the user's mistake.
        var pasted = found.Where(s => !found.Exists(folder => s.Value.Length > folder.Value.Length && s.Value.StartsWith(folder.Value, StringComparison.Ordinal)));
        return
        [
            .. pasted.Select(static s => Complain(s.Key, s.Value)!),
            .. complaints.Where(c => !found.Exists(s => c.StartsWith($"{s.Key} = ", StringComparison.Ordinal))).Select(InputSecrets.HideSuspected),
        ];
    }

    /// <summary>Returns the complaint about a value that looks like a secret; null for other values.</summary>
    public static string? Complain(string key, string value) =>
        InputSecrets.Describe(value) is { } kind ? OptionRules.Explain(key, InputSecrets.Hidden, $"the value looks like {kind}. {Advise(key)}") : null;

    private static string Advise(string key) =>
        key.EndsWith("Path", StringComparison.Ordinal) ? "This setting takes the path of a file, not its contents. Save them in a file and set its path"
        : key.EndsWith("Directory", StringComparison.Ordinal) ? "Set the path of a folder instead"
        : "This setting takes no secret. Correct or remove it";

    /// <summary>Tags are the application's data, and a target provider may take a URL with a password.</summary>
    private static bool TakesAnyText(OptionsModel setting) =>
        setting.Name is nameof(RpcNetIdentityOptions.Password) or nameof(RpcClientOptions.Target)
        || setting is { Name: nameof(ClusterOptions.Tags), Kind: OptionsKind.Map };

    private static IEnumerable<(string Key, string Value)> ListTexts(object? value, OptionsModel model, string path) => (model.Kind, value) switch
    {
        (OptionsKind.Value, string text) => [(path, text)],
        (OptionsKind.Map, IDictionary map) => map.Keys.Cast<object>().SelectMany(key => ListTexts(map[key], model.Element!, $"{path}:{key}")),
        (OptionsKind.List, IEnumerable list) => list.Cast<object>().SelectMany((item, index) => ListTexts(item, model.Element!, $"{path}:{index}")),
        (OptionsKind.Section, not null) =>
            model.Children.Where(static c => !TakesAnyText(c)).SelectMany(c => ListTexts(c.Property!.GetValue(value), c, $"{path}:{c.Name}")),
        _ => [],
    };
}
