using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Hosting;

namespace RpcNet.Cli.Certs;

internal static class IssueCommand
{
    public static Command Create(AuthoritiesOption authorities)
    {
        var node = new Argument<string>("NODE") { Description = "A member's node id, or a client's or agent's name. Each process needs its own." };
        var hosts = new Option<string[]>("--host")
        {
            Description = "A name or IP address at which clients call the process. Can be repeated, or a list. Members find each other without it.",
            HelpName = "NAME",
            AllowMultipleArgumentsPerToken = true,
        };
        hosts.AcceptLists();
        var member = new Option<bool>("--member")
        {
            Description = "For a process that joins the cluster, and can act for any user. The default for a new name.",
        };
        var client = new Option<bool>("--client") { Description = "For a process that calls the members but must not join the cluster." };
        var admin = new Option<bool>("--operator")
        {
            Description = "For a person or program that watches and controls the cluster, with `rpcnet members` and `rpcnet drain` for example. It can't join.",
        };
        var agent = new Option<bool>("--agent") { Description = "For a process that serves calls through a member. It can't join." };
        var output = new Option<string>("--output", "-o")
        {
            Description = "The folder for the files.",
            HelpName = "DIR",
            DefaultValueFactory = static _ => "certs",
        };
        var days = DurationOption.InDays("--days", "How long the certificate is valid.", ClusterAuthority.DefaultValidity.TotalDays, min: 1, max: 3650);
        var force = new Option<bool>("--force")
        {
            Description = "Replaces the identity in the folder. Running processes use it at once. "
                + "A name keeps its role in any folder, and its hosts in the same folder, unless you give others.",
        };
        var cluster = AuthoritiesOption.CreateClusterOption();
        var command = new Command(
            "issue",
            """
            Issues the identity of a process. AddRpcNet() finds it in the folder 'certs' of the content root, outside the Development environment.
            If several processes have the same content root, use --output and set RpcNet:Certificates:Directory to that folder.
            """)
        {
            node, hosts, member, client, admin, agent, output, days, force, cluster,
        };
        command.Validators.Add(result =>
        {
            var isCaller = result.GetValue(client) || result.GetValue(admin);
            var hasHosts = result.GetResult(hosts) is { Tokens.Count: > 0 };
            if (result.GetValue(agent) && (isCaller || hasHosts))
            {
                result.AddError("An agent only serves calls through a member. Use --agent without --client, --operator and --host.");
            }
            else if (isCaller && hasHosts)
            {
                result.AddError("--host is for members: nobody calls a client.");
            }

            if (result.GetValue(member) && (isCaller || result.GetValue(agent)))
            {
                result.AddError("An identity has one role. Use --member without --client, --operator and --agent.");
            }

            if (result.GetValue(client) && result.GetValue(admin))
            {
                result.AddError("An operator can also make calls. Use --operator without --client.");
            }
        });
        return command.Runs((result, console) =>
        {
            var (name, folder) = (result.GetValue(node)!, result.GetValue(output)!);
            var validity = days.GetDuration(result);
            using var authority = authorities.Open(result, result.GetValue(cluster));
            (Option<bool> Flag, string? Kind)[] flags =
                [(member, IssuedRole.Member), (client, "client"), (admin, "operator"), (agent, "agent")];
            var kind = Array.Find(flags, f => result.GetValue(f.Flag)).Kind;
            var replace = result.GetValue(force);
            var role = new RoleChoice(name, folder, kind, result.GetValue(hosts) ?? [], replace).Choose(authority);
            using var certificate = role.Kind switch
            {
                "operator" => authority.IssueOperator(folder, name, validity, replace),
                "client" => authority.IssueClient(folder, name, validity, replace),
                "agent" => authority.IssueAgent(folder, name, validity, replace),
                _ => authority.IssueMember(folder, name, role.Hosts, validity, replace),
            };
            console.WriteLine(
                $"Issued the identity of the {role.Kind} '{name}' in the cluster '{authority.Cluster}' to {folder}, "
                + $"valid until {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd}.");
            return 0;
        });
    }
}
