using RpcNet.ComponentBenchmarks.Micro;
using RpcNet.ComponentBenchmarks.Transports;

const string Usage = """
    usage: RpcNet.ComponentBenchmarks COMMAND [arguments]

      micro        serialization, dispatch, balancing and gossip; takes --quick and BenchmarkDotNet's arguments
      transports   the engines without RPC; can be followed by bare, idle or faults
    """;

switch (args)
{
    case ["micro", .. var rest]:
        return MicroCommand.Run(rest);
    case ["transports", .. var rest]:
        return await TransportsCommand.RunAsync(rest);
    default:
        Console.WriteLine(Usage);
        return args is ["--help" or "-h"] ? 0 : 2;
}
