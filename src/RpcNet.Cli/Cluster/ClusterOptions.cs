using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Cluster;

/// <summary>The options of commands that ask a member about its cluster.</summary>
internal sealed class ClusterOptions
{
    public const string Variable = ConnectionOptions.ClusterVariable;

    private readonly Option<string?> _cluster = new("--cluster")
    {
        Description = $"The address of any member. Default: ${Variable}.",
        HelpName = "HOST:PORT",
    };

    private readonly Option<bool> _json = ConnectionOptions.CreateJson();

    public ConnectionOptions Connection { get; } = new();

    /// <summary>Adds the options to a command.</summary>
    /// <param name="command">The command.</param>
    /// <param name="withJson">Whether the command can print JSON.</param>
    public Command AddTo(Command command, bool withJson = true)
    {
        command.Options.Add(_cluster);
        if (withJson)
        {
            command.Options.Add(_json);
        }

        Connection.AddTo(command);
        return command;
    }

    public bool IsJson(ParseResult result) => result.GetValue(_json);

    /// <exception cref="UsageException">There's no address.</exception>
    public string GetAddress(ParseResult result) =>
        (result.GetValue(_cluster) ?? Environment.GetEnvironmentVariable(Variable)) is { Length: > 0 } address
            ? address
            : throw new UsageException($"Which cluster? Name any of its members with --cluster HOST:PORT, or once with: export {Variable}=HOST:PORT");
}
