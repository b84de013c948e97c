using System.Runtime.InteropServices;
using RpcNet.CallBenchmarks.Bottlenecks;
using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Coordination;
using RpcNet.CallBenchmarks.Outages;
using RpcNet.CallBenchmarks.Patterns;
using RpcNet.CallBenchmarks.Slots;
using RpcNet.CallBenchmarks.Systems;

const string Help = """
    Shows RpcNet beside its peers: the same work, the same machine, the same run.

    compare                        runs all systems, each as a server and a client process, in interleaved rounds
      --systems NAMES              rpcnet,grpc,http2,signalr,streamjsonrpc,orleans,bare (default: all; rpcnet and bare mean every
                                   engine that loads, rpcnet/Ngtcp2 means one); rpcnet-noscope: without host and DI scope;
                                   rpcnet-grpc: grpc's code on RpcNet; rpcnet-json, minimal-api: JSON over HTTP;
                                   rpcnet-keys: orders with [Key] on their members; rpcnet-bbr: ngtcp2 with BBR;
                                   rpcnet-gateway, grpc-gateway: a gRPC front end that forwards to a worker
      --scenarios NAMES            default: loopback; --help-scenarios lists them; groups: everyday, machine, payloads, streams, loopback, all,
                                   and paths: rpcnet and grpc over paths with delay and loss, in windows of 10 s or more
                                   and patterns: rpcnet, grpc and bare/SslStream as ordinary applications, with default settings and mutual TLS
      --concurrency NUMBERS        calls in flight of the scenario unary (default 1,64,512)
      --seconds S                  measured time of a window (default 2)
      --rounds N                   windows of each system in each scenario; results are medians (default 3)
      --warmup S                   load before the first window (default 2); from 1 s on, it lasts until the JIT compiler is quiet
      --connections N              idle connections (default 10,000; needs that many file descriptors)
      --cores NUMBERS              repeats everything with that many cores for client and server together, such as 2,4,8
                                   (default: all; needs Linux)
      --processors N               sets DOTNET_PROCESSOR_COUNT for servers and clients
      --threads                    adds a table with the busiest thread of each side (needs Linux) and contended locks
      --beside NAME=FOLDER         adds rpcnet's engines of the RpcNet.CallBenchmarks.dll in FOLDER, in the scenarios that it lists; can be
                                   repeated; for a release: --beside 0.6=$(eng/build-release.sh 0.6 RpcNet.CallBenchmarks)
      --mtu BYTES                  runs in a network namespace whose loopback has this MTU, if one can be made (default 1,504;
                                   0 uses the machine's loopback)
      --tcp NAME                   the kernel's congestion control for TCP over paths, such as cubic or bbr (default: the machine's)
      --json FILE                  writes the rows
      --html FILE                  writes a self-contained page with bars
      --quick                      a smoke run: one short round of a few scenarios; options after it refine it

    compare --scenarios outages    cuts links and kills, stops or freezes workers under load, and counts the calls that fail; each
                                   process has a network namespace of its own; --help-scenarios lists the single events
      --systems NAMES              default: rpcnet,grpc; rpcnet has Engine=Auto; rpcnet/Ngtcp2, rpcnet/SystemNetQuic and
                                   rpcnet/Tcp name an engine; variables such as RpcNet__Transport__IdleTimeout change settings
      --at-once N                  deployments that run at the same time (default: two for each core)
      --beside NAME=FOLDER         adds a row for each engine of rpcnet in which the servers run the RpcNet.CallBenchmarks.dll in FOLDER;
                                   for a release: --beside 0.6=$(eng/build-release.sh 0.6 RpcNet.CallBenchmarks)
      --logs FOLDER                writes the log of each process
      --json FILE                  writes the rows

    compare --scenarios networks   has the options of outages, and events in which the caller and a server are both alive: service
                                   (needs nft and conntrack), vpn, client-frozen, restart-storm (needs root, for a control group),
                                   dns-loss and subscriptions; grpc has EnableMultipleHttp2Connections, and Kestrel a
                                   HandshakeTimeout of 100 s; in the systems rpcnet-agent and rpcnet-agent/Tcp, the server is an agent

    compare --scenarios many-streams   is like networks, with open-streams, growing-streams and small-server; use --at-once 1

    bottlenecks                    shares slow lines between the ngtcp2 engine and TCP downloads, and counts lost packets
      --controls NAMES             values of CongestionControl (default: Cubic,Bbr)
      --draws N                    draws that many lines and workloads at random (default: nine fixed cases)
      --seed N                     the seed of the draws (default 1)
      --seconds S                  the length of each case (default 20)

    slots [PART]                   compares [RpcConcurrencyLimit] with a SemaphoreSlim (default: both parts)
      waiting                      time, memory and CPU of 1,000 and 10,000 calls that wait for three workers
      rates                        calls a second of 64 and 512 callers with very short jobs

    server SYSTEM [--worker]       serves alone, or as one of several workers, and prints "ready {address}"; ends with its input
    server SYSTEM --listeners N    runs N servers in one process, and prints a line for each
    client SYSTEM SCENARIO --server PORT,CERTIFICATE [--concurrency N] [--seconds S]
                                   runs one window against such a server, for instance under a profiler; repeat --server for workers
    """;

try
{
    switch (args)
    {
        case ["bottlenecks" or "slots", "--help" or "-h"]:
        case ["--help" or "-h" or "help"] or [] or ["compare" or "server" or "client", "--help" or "-h"] or ["compare", .., "--help" or "-h"]:
            Console.WriteLine(Help);
            return 0;
        case ["bottlenecks", .. var options]:
            return await BottlenecksCommand.RunAsync(options);
        case ["slots", .. var options]:
            return await SlotsCommand.RunAsync(options);
        case [JobWorker.Command]:
            return await JobWorker.RunAsync();
        case [JobClient.Command, .. var ports]:
            return await JobClient.RunAsync([.. ports.Select(int.Parse)]);
        case ["compare", .. var options]:
            var parsed = CompareOptions.Parse(options);
            return (parsed.Mtu == 0 ? null : await NetworkNamespace.TryCompareAsync(parsed.Mtu, options)) ?? await CompareCommand.RunAsync(parsed);
        case [OutageProcess.Command]:
            return await OutageProcess.RunAsync();
        case [ApplicationProcess.Server, var system, var certificates]:
            using (IgnoreInterrupts())
            {
                return await ApplicationProcess.RunServerAsync(system, certificates);
            }

        case [ApplicationProcess.Client, var system, var certificates, var port]:
            using (IgnoreInterrupts())
            {
                return await ApplicationProcess.RunClientAsync(system, certificates, (int)CompareOptions.Number("PORT", port, 1, 65_535));
            }

        case ["busy"]:
            return BusyProcess.Run();
        case ["server", _] or ["server", _, "--worker"]:
            using (IgnoreInterrupts())
            {
                return await ServerProcess.RunAsync(Find(args[1]), isWorker: args.Length == 3);
            }

        case ["server", var system, "--listeners", var count]:
            using (IgnoreInterrupts())
            {
                return await ServerProcess.RunAsync(Find(system), isWorker: false, (int)CompareOptions.Number("--listeners", count, 1, 1024));
            }

        case ["client", var system, "--scenario", var scenario, "--server", .. var addresses]:
            using (IgnoreInterrupts())
            {
                return await ClientProcess.RunAsync(Find(system), [.. addresses.Select(ParseAddress)], Scenario.Select([scenario])[0]);
            }

        case ["client", var system, "--server", .. var addresses]:
            using (IgnoreInterrupts())
            {
                return await ClientProcess.RunAsync(Find(system), [.. addresses.Select(ParseAddress)]);
            }

        case ["client", var system, var scenario, .. var options]:
            return await RunOnceAsync(Find(system), Scenario.Select([scenario])[0], options);
        case ["--help-scenarios"]:
            foreach (var scenario in Scenario.All)
            {
                Console.WriteLine($"{scenario.Name,-17} {scenario.Title}");
            }

            foreach (var outage in Outage.All.Concat(Outage.Networks).Concat(Outage.ManyStreams))
            {
                Console.WriteLine($"{outage.Name,-17} {outage.Title}");
            }

            return 0;
        default:
            throw new UsageException($"'{string.Join(' ', args)}' is no command; try --help");
    }
}
catch (UsageException e)
{
    Console.Error.WriteLine($"RpcNet.CallBenchmarks: {e.Message}");
    return 2;
}

// Ctrl+C reaches the whole process group; the coordinator alone acts on it and ends the children.
static PosixSignalRegistration IgnoreInterrupts() => PosixSignalRegistration.Create(PosixSignal.SIGINT, static signal => signal.Cancel = true);

static LoadSystem Find(string name) => LoadSystem.All.FirstOrDefault(s => (s.Id == name || s.Name == name) && s.Unavailable is null)
    ?? throw new UsageException($"the system '{name}' does not exist or cannot run here");

static ServerAddress ParseAddress(string text)
{
    var comma = text.IndexOf(',', StringComparison.Ordinal);
    return new ServerAddress((int)CompareOptions.Number("--server", text[..Math.Max(0, comma)], 1, 65_535), text[(comma + 1)..]);
}

static Task<int> RunOnceAsync(LoadSystem system, Scenario scenario, IEnumerable<string> options)
{
    var order = scenario.CreateOrder(scenario.Concurrency?[0] ?? 64, seconds: 5) with { RampSeconds = 2 };
    List<ServerAddress> servers = [];
    var rest = new Queue<string>(options);
    while (rest.TryDequeue(out var name))
    {
        var value = CompareOptions.Value(name, rest);
        switch (name)
        {
            case "--server":
                servers.Add(ParseAddress(value));
                break;
            case "--concurrency":
                order = order with { Concurrency = (int)CompareOptions.Number(name, value, 1, 4096) };
                break;
            case "--seconds":
                order = order with { Seconds = CompareOptions.Number(name, value, 0.1, 600) };
                break;
            default:
                throw new UsageException($"{name} is no option of client; try --help");
        }
    }

    return ClientProcess.RunOnceAsync(
        system, servers.Count > 0 ? servers : throw new UsageException("client needs --server PORT,CERTIFICATE"), scenario, order);
}
