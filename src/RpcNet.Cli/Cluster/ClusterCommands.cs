using System.CommandLine;

namespace RpcNet.Cli.Cluster;

/// <summary>The commands about a running cluster. docs/operate/rpcnet-tool.md explains them.</summary>
internal static class ClusterCommands
{
    public static void AddTo(RootCommand root)
    {
        Command[] commands =
        [
            MembersCommand.Create(), TopCommand.Create(), CallsCommand.Create(), EventsCommand.Create(), .. ActionCommands.Create(),
        ];
        foreach (var command in commands)
        {
            root.Subcommands.Add(command);
        }
    }
}
