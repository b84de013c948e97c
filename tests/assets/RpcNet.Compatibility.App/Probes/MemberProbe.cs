using System.Collections.Concurrent;
using System.Text.Json;
using k8s;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Compatibility.App.Contracts;
using RpcNet.Compatibility.App.Services;
using RpcNet.Compatibility.App.Support;
using RpcNet.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace RpcNet.Compatibility.App.Probes;

/// <summary>A member with a topic, a cache and a singleton. It answers each line of its input, and ends with it.</summary>
internal sealed class MemberProbe(Node node, string? job)
{
    private readonly ConcurrentQueue<PriceChanged> _heard = new();

    private IClusterMembership Cluster => node.Get<IClusterMembership>();

    private IFusionCache Cache => node.Get<IFusionCache>();

    public static async Task RunAsync()
    {
        var job = Environment.GetEnvironmentVariable("MEMBER_JOB");
        var probe = new MemberProbe(await Node.StartAsync(rpc => Configure(rpc, job)), job);
        using var ending = new CancellationTokenSource();
        var listening = probe.ListenAsync(ending.Token);
        while (await Task.Factory.StartNew(Console.ReadLine, TaskCreationOptions.LongRunning) is { } command)
        {
            Facts.Add("answer", await probe.AnswerAsync(command.Split(' ')));
        }

        await ending.CancelAsync();
        await listening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static void Configure(IRpcNetBuilder rpc, string? job)
    {
        rpc.AddCluster().AddClusterTopic<PriceChanged>();
        rpc.Services.AddFusionCache().WithRpcNetBackplane();
        rpc.Services.AddSingleton<JobState>().AddSingleton<EventLog>();
        rpc.Services.AddSingleton<ILoggerProvider>(static services => services.GetRequiredService<EventLog>());
        if (job is not null)
        {
            rpc.AddClusterSingleton<LingeringJob>(options => options.Name = job);
        }

        if (Environment.GetEnvironmentVariable("MEMBER_POSTGRESQL") is { } database)
        {
            rpc.AddPostgreSqlLeases(database);
        }

        if (Environment.GetEnvironmentVariable("MEMBER_KUBERNETES") is { } server)
        {
            var settings = new KubernetesClientConfiguration
            {
                Host = server,
                AccessToken = "admin-token",
                SkipTlsVerify = true,
            };
            rpc.AddKubernetesLeases("default").Services.AddSingleton<IKubernetes>(new Kubernetes(settings));
        }
    }

    private async Task ListenAsync(CancellationToken cancellationToken)
    {
        await foreach (var item in node.Get<IClusterTopic<PriceChanged>>().SubscribeAsync(cancellationToken))
        {
            if (!item.IsGap)
            {
                _heard.Enqueue(item.Message);
            }
        }
    }

    private async Task<string> AnswerAsync(string[] command)
    {
        switch (command)
        {
            case ["address"]:
                return node.Address;
            case ["members"]:
                return $"{Cluster.Members.Length}";
            case ["heard"]:
                return string.Join(", ", _heard.Select(static message => $"{message.Product} {message.Price}"));
            case ["has", var key]:
                return $"{(await Cache.TryGetAsync<int>(key)).HasValue}";
            case ["fence"]:
                return $"{node.Get<JobState>().FencingNumber}";
            case ["lease", var name]:
                var lease = await node.Get<ILeaseStore>().ReadAsync(name, CancellationToken.None);
                return JsonSerializer.Serialize(lease);
            case ["logged", var id]:
                return $"{node.Get<EventLog>().Contains(int.Parse(id))}";
            case ["singletons"]:
                var members = JsonElement.Parse(await Tool.RunAsync($"members --cluster {node.Address} --json"));
                return members.GetProperty("singletons").GetRawText();
            default:
                await ActAsync(command);
                return "done";
        }
    }

    private async Task ActAsync(string[] command)
    {
        switch (command)
        {
            case ["publish", var product]:
                await node.Get<IClusterTopic<PriceChanged>>().PublishAsync(new PriceChanged(product, 4.50m));
                break;
            case ["fill", var key]:
                await Cache.GetOrSetAsync(key, 1, new FusionCacheEntryOptions(TimeSpan.FromHours(1)), tags: [key]);
                break;
            case ["remove", var key]:
                await Cache.RemoveAsync(key);
                break;
            case ["remove-tag", var tag]:
                await Cache.RemoveByTagAsync(tag);
                break;
            case ["draining", var value]:
                await Cluster.SetTagAsync("draining", value);
                break;
            case ["call-holder"]:
                await node.Connect<IOrders>($"cluster:singleton={job}").ClearAsync();
                break;
            case ["end-job"]:
                node.Get<JobState>().MayEnd.Release();
                break;
            default:
                throw new ArgumentException($"'{string.Join(' ', command)}' isn't a command.");
        }
    }
}

internal sealed record PriceChanged(string Product, decimal Price);
