#if !FROM_PACKAGES
using RpcNet.ClusterBenchmarks.Agents;
using RpcNet.ClusterBenchmarks.Balancing;
using RpcNet.ClusterBenchmarks.Caches;
using RpcNet.ClusterBenchmarks.Failover;
using RpcNet.ClusterBenchmarks.Interfaces;
using RpcNet.ClusterBenchmarks.Models;
using RpcNet.ClusterBenchmarks.Watching;
#endif
using RpcNet.ClusterBenchmarks.Start;

const string Usage = """
    usage: RpcNet.ClusterBenchmarks COMMAND [arguments]

      failover    calls while workers are killed or replaced
      balancing   balancing strategies, in a simulation
      agents      calls that a member relays to an agent, and idle agents
      caches      cache invalidation, beside Redis; needs redis-server
      models      the time to a model's first word
      watching    what the counts and lists for operators add to a call
      interfaces  a call with a filter and a token, and a topic's message, beside a plain call
      tests       the time that a test cluster takes
      start       the start of a host, and idle members
    """;

switch (args)
{
#if !FROM_PACKAGES
    case ["failover", .. var rest]:
        return await FailoverCommand.RunAsync(rest);
    case ["balancing", .. var rest]:
        return await BalancingCommand.RunAsync(rest);
    case ["agents", .. var rest]:
        return await AgentsCommand.RunAsync(rest);
    case ["caches", .. var rest]:
        return await CachesCommand.RunAsync(rest);
    case ["models"]:
        return await ModelsCommand.RunAsync();
    case ["watching"]:
        return await WatchingCommand.RunAsync();
    case ["interfaces"]:
        return await InterfacesCommand.RunAsync();
    case ["tests"]:
        return await TestClusterCommand.RunAsync();
#endif
    case ["start", .. var rest]:
        return await StartCommand.RunAsync(rest);
    default:
        Console.WriteLine(Usage);
        return args is ["--help" or "-h"] ? 0 : 2;
}
