using System.CommandLine;
using RpcNet.Cli.Commands;

namespace RpcNet.Cli.Connections;

/// <summary>The options of commands that connect to a server.</summary>
internal sealed class ConnectionOptions
{
    public const string CertificatesVariable = "RPCNET_CERTS";
    public const string TokenVariable = "RPCNET_TOKEN";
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

    private readonly Option<double> _timeout = new("--timeout")
    {
        Description = "How long connecting may take, and how long a call may take.",
        HelpName = "SECONDS",
        DefaultValueFactory = static _ => 10,
    };

    /// <summary>The target of commands that call services.</summary>
    public static Argument<string> CreateTarget() => new("TARGET")
    {
        Description = "HOST:PORT, or 'director:HOST:PORT?role=worker' for the workers that a director knows.",
    };

    /// <summary>For commands that print results.</summary>
    public static Option<bool> CreateJson() => new("--json") { Description = "Prints JSON, for other programs.", Arity = ArgumentArity.Zero };

    /// <summary>Adds the options to a command.</summary>
    public void AddTo(Command command)
    {
        _timeout.AcceptRange(0.01, 86_400, "seconds");
        foreach (var option in (Option[])[_certificates, _authority, _serverName, _insecure, _token, _timeout])
        {
            command.Options.Add(option);
        }
    }

    public ConnectionSettings Read(ParseResult result)
    {
        var named = result.GetValue(_certificates) ?? Environment.GetEnvironmentVariable(CertificatesVariable);
        var folder = named is { Length: > 0 } ? named : Directory.Exists(DefaultFolder) ? DefaultFolder : null;
        return new ConnectionSettings
        {
            Certificates = folder is null ? null : Path.GetFullPath(folder),
            IsDefaultFolder = named is not { Length: > 0 },
            Authority = result.GetValue(_authority) is { Length: > 0 } file ? Path.GetFullPath(file) : null,
            ServerName = result.GetValue(_serverName),
            Insecure = result.GetValue(_insecure),
            Token = result.GetValue(_token) ?? Environment.GetEnvironmentVariable(TokenVariable),
            Timeout = TimeSpan.FromSeconds(result.GetValue(_timeout)),
            IsTimeoutSet = result.GetResult(_timeout) is { Implicit: false },
        };
    }

    /// <summary>Writes the options that the user gave, for a command to copy. A token isn't repeated.</summary>
    public string Format(ParseResult result)
    {
        var text = result.GetValue(_insecure) ? " --insecure" : "";
        foreach (var option in (Option<string?>[])[_certificates, _authority, _serverName])
        {
            text += result.GetValue(option) is { Length: > 0 } value ? $" {option.Name} {Shell.Quote(value)}" : "";
        }

        return result.GetValue(_token) is { Length: > 0 } ? $"{text} --token …" : text;
    }

    /// <summary>Connects with the options that the user gave.</summary>
    /// <exception cref="RpcFaultException">The server can't be reached, or one side doesn't trust the other. The message says why.</exception>
    public Task<ServerConnection> ConnectAsync(ParseResult result, string target, ToolConsole console, CancellationToken cancellationToken) =>
        ServerConnection.OpenAsync(target, Read(result), console, cancellationToken);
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

    public bool Insecure { get; init; }

    public string? Token { get; init; }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether the user chose the timeout.</summary>
    public bool IsTimeoutSet { get; init; }

    /// <summary>Leaves out the token.</summary>
    public override string ToString() => nameof(ConnectionSettings);
}
