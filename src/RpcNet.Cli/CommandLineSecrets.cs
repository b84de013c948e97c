using System.CommandLine;
using System.CommandLine.Parsing;
using RpcNet.Cli.Cluster;
using RpcNet.Cli.Connections;
using RpcNet.Validation;

namespace RpcNet.Cli;

/// <summary>Finds the secrets in a command line, so that no output repeats them.</summary>
internal sealed class CommandLineSecrets(ParseResult parsed)
{
    /// <summary>Hiding a shorter token would hide parts of ordinary words.</summary>
    private const int MinTokenLength = 8;

    private readonly string[] _known = [.. ListKnown(parsed).OfType<string>().Where(static s => s.Length >= MinTokenLength).Select(static s => RpcText.ToPrintable(s))];

    /// <summary>Says which option has a secret that it doesn't take; null if none has.</summary>
    public string? FindMisplaced() => (
        from given in ListValues(parsed.RootCommandResult).Concat(ListVariables()).Append((Name: "An extra argument", Value: string.Join(' ', parsed.UnmatchedTokens)))
        let kind = InputSecrets.Describe(WithoutData(given.Name, given.Value))
        where kind is not null
        select $"{given.Name} looks like {kind}, so it isn't shown. Pass keys and certificates by their path, and a token with --token. "
            + "--help says what the command takes.").FirstOrDefault();

    /// <summary>Hides the token in a printable text, also if a server repeats it, and the arguments that may be secrets.</summary>
    public string Hide(string text)
    {
        foreach (var secret in _known)
        {
            text = InputSecrets.HideValue(text.Replace(secret, InputSecrets.Hidden, StringComparison.Ordinal), secret);
        }

        return text;
    }

    /// <summary>Hides more than <see cref="Hide"/>, because an error needn't repeat the user's data.</summary>
    public string HideInError(string text)
    {
        var values = parsed.Tokens.Select(static t => t.Value).Concat(ListVariables().Select(static v => v.Value));
        return InputSecrets.HideSuspected(values.Aggregate(Hide(text), InputSecrets.HideValue));
    }

    private static IEnumerable<string?> ListKnown(ParseResult parsed)
    {
        var words = parsed.Tokens.Select(static t => t.Value).ToList();
        return words.Where((word, i) => (i > 0 && words[i - 1] is "--token" or "Bearer") || InputSecrets.HideSuspected(word) == InputSecrets.Hidden)
            .Append(Environment.GetEnvironmentVariable(ConnectionOptions.TokenVariable));
    }

    private static IEnumerable<(string Name, string Value)> ListValues(SymbolResult result) => result switch
    {
        CommandResult command => command.Children.SelectMany(ListValues),
        OptionResult option => option.Tokens.Select(t => (option.Option.Name, t.Value)),
        ArgumentResult argument => argument.Tokens.Select(t => (argument.Argument.Name, t.Value)),
        _ => [],
    };

    private static IEnumerable<(string Name, string Value)> ListVariables() =>
        new[] { ConnectionOptions.CertificatesVariable, ClusterOptions.Variable }.Select(static name => (name, Environment.GetEnvironmentVariable(name) ?? ""));

    /// <summary>Removes what the user means to send, which can be anything.</summary>
    private static string WithoutData(string name, string value) => name switch
    {
        "--token" => "",
        "JSON" when !value.StartsWith('@') => "",
        "--metadata" or "TAG" => value.Split('=')[0],
        _ => value,
    };
}
