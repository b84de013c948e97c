using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Input;

namespace RpcNet.Cli.Connections;

/// <summary>The options of commands that connect to a server.</summary>
internal sealed class ConnectionOptions
{
    public const string CertificatesVariable = "RPCNET_CERTS";
    public const string TokenVariable = "RPCNET_TOKEN";
    public const string ClusterVariable = "RPCNET_CLUSTER";
    private const string DefaultFolder = "certs";

    private readonly Option<string?> _certificates = new("--certs")
    {
        Description = $"A folder with tls.crt, tls.key and ca.crt, as 'rpcnet certs issue' writes it. Default: ${CertificatesVariable}, or ./{DefaultFolder} if it exists.",
        HelpName = "DIR",
    };

    private readonly Option<string?> _authority = new("--ca")
    {
        Description = "A PEM file with the authorities to trust, instead of those in the folder.",
        HelpName = "FILE",
    };

    private readonly Option<string?> _serverName = new("--server-name")
    {
        Description = "The name in the server's certificate, if it isn't the host name that you connect to.",
        HelpName = "NAME",
    };

    private readonly Option<bool> _insecure = new("--insecure")
    {
        Description = "Accepts any certificate. Only for servers under development.",
        Arity = ArgumentArity.Zero, // Otherwise, shells complete a value for it instead of what follows.
    };

    private readonly Option<string?> _token = new("--token") { Description = $"Sends a bearer token with each call. Default: ${TokenVariable}.", HelpName = "TOKEN" };

    private readonly DurationOption _timeout = DurationOption.InSeconds(
        "--timeout", "How long connecting may take, and how long a call may take.", byDefault: 10, min: 0.01, max: 86_400);

    private readonly Option<string?> _cluster = new("--cluster")
    {
        Description = $"The address of any member, for a target 'cluster:TAGS' or 'agents:TAGS'. Default: ${ClusterVariable}.",
        HelpName = "HOST:PORT",
    };

    /// <summary>The target of commands that call services.</summary>
    public static Argument<string> CreateTarget() => new("TARGET")
    {
        Description = "HOST:PORT, 'cluster:role=worker' for the members with these tags, 'agents:name=office-1' for agents, "
            + "or 'director:HOST:PORT?role=worker' for the workers that a director knows.",
    };

    /// <summary>For commands that print results.</summary>
    public static Option<bool> CreateJson() => new("--json") { Description = "Prints JSON, for other programs.", Arity = ArgumentArity.Zero };

    /// <summary>Adds the options to a command.</summary>
    public void AddTo(Command command)
    {
        foreach (var option in (Option[])[_certificates, _authority, _serverName, _insecure, _token, _timeout])
        {
            command.Options.Add(option);
        }
    }

    /// <summary>Adds the options to a command that has a <see cref="CreateTarget">target</see>.</summary>
    public void AddWithClusterTo(Command command)
    {
        command.Options.Add(_cluster);
        AddTo(command);
    }

    public ConnectionSettings Read(ParseResult result)
    {
        var named = ReadText(result, _certificates, CertificatesVariable);
        var folder = named is { Length: > 0 } ? named : Directory.Exists(DefaultFolder) ? DefaultFolder : null;
        return new ConnectionSettings
        {
            Certificates = folder is null ? null : Path.GetFullPath(folder),
            IsDefaultFolder = named is not { Length: > 0 },
            Authority = ReadText(result, _authority) is { Length: > 0 } file ? Path.GetFullPath(file) : null,
            ServerName = ReadText(result, _serverName) is { Length: > 0 } name ? name : null,
            Cluster = ReadText(result, _cluster, ClusterVariable),
            Insecure = result.GetValue(_insecure),
            Token = ReadText(result, _token, TokenVariable),
            Timeout = _timeout.GetDuration(result),
            IsTimeoutSet = result.GetResult(_timeout) is { Implicit: false },
        };
    }

    /// <summary>Writes the options that the user gave, for a command to copy. A token isn't repeated.</summary>
    public string Format(ParseResult result)
    {
        var text = result.GetValue(_insecure) ? " --insecure" : "";
        foreach (var option in (Option<string?>[])[_cluster, _certificates, _authority, _serverName])
        {
            text += result.GetValue(option) is { Length: > 0 } value ? $" {option.Name} {Shell.Quote(value)}" : "";
        }

        return result.GetValue(_token) is { Length: > 0 } ? $"{text} --token …" : text;
    }

    /// <summary>Connects with the options that the user gave.</summary>
    /// <exception cref="RpcFaultException">The server can't be reached, or one side doesn't trust the other. The message says why.</exception>
    public Task<ServerConnection> ConnectAsync(ParseResult result, string target, ToolConsole console, CancellationToken cancellationToken) =>
        ServerConnection.OpenAsync(target, Read(result), console, cancellationToken);

    private static string? ReadText(ParseResult result, Option<string?> option, string? variable = null) =>
        (result.GetValue(option) ?? (variable is null ? null : Environment.GetEnvironmentVariable(variable))) is { } text ? TypedText.Clean(text) : null;
}

/// <summary>How to connect: the values of <see cref="ConnectionOptions"/>.</summary>
internal sealed record ConnectionSettings
{
    /// <summary>The folder with the identity and the authority; null for none.</summary>
    public string? Certificates { get; init; }

    /// <summary>Whether nobody named the folder, so that it may have nothing to do with the server.</summary>
    public bool IsDefaultFolder { get; init; }

    public string? Authority { get; init; }

    public string? ServerName { get; init; }

    /// <summary>The member that resolves a "cluster:" or "agents:" target.</summary>
    public string? Cluster { get; init; }

    public bool Insecure { get; init; }

    /// <summary>Whether to present no certificate. Only with <see cref="Insecure"/>.</summary>
    public bool IsAnonymous { get; init; }

    public string? Token { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether the user chose the timeout.</summary>
    public bool IsTimeoutSet { get; init; }

    /// <summary>Leaves out the token.</summary>
    public override string ToString() => nameof(ConnectionSettings);
}
