using RpcNet.Deployment.Tests.Hosts.Bed;
using RpcNet.Hosting;
using YamlDotNet.Core;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>The file deploy/compose/compose.yaml, which docs/operate/kubernetes.md explains.</summary>
[Tier(Tier.CI)]
public sealed class ComposeTests
{
    [Fact]
    public async Task Services_WithTheirSettingsAndMounts_TheFrontEndCallsBothWorkers()
    {
        await using var bed = await TestBed.CreateAsync();
        var services = ReadServices();

        // What the page's "rpcnet certs" commands write.
        using var authority = ClusterAuthority.Create(Path.Combine(bed.Folder, "authority"), "rpcnet");
        authority.IssueClient(Path.Combine(bed.Folder, "certs", "web"), "web").Dispose();
        string[] members = ["director-1", "worker-1", "worker-2"];
        foreach (var name in members)
        {
            authority.IssueMember(Path.Combine(bed.Folder, "certs", name), name).Dispose();
        }

        Assert.Equal([.. members, "web"], services.Keys);
        foreach (var name in members)
        {
            await StartAsync(bed, name, services[name]);
        }

        foreach (var member in bed.Pods)
        {
            await TestBed.WaitReadyAsync(member);
        }

        await Eventually.NothingMissing(
            async () => (await bed.Pods[0].GetViewAsync()).Ids.Length == 3 ? null : "A worker hasn't joined.", TimeSpan.FromMinutes(1));
        var web = await StartAsync(bed, "web", services["web"]);
        await TestBed.WaitReadyAsync(web);
        await TestBed.WaitForAnswersAsync(web, "worker-1", "worker-2");
        await bed.AssertNoFailuresAsync();
    }

    [Fact]
    public void Services_All_HaveAMemoryLimit() => Assert.All(ReadServices().Values, static s => Assert.NotNull(s.MemLimit));

    private static async Task<Pod> StartAsync(TestBed bed, string name, Service service)
    {
        // As in Compose, the service's name isn't the container's host name, so only the name server knows it.
        var host = await bed.AddHostAsync($"container-{name}");
        bed.Publish(name, host);

        var mount = Assert.Single(service.Volumes).Split(':');
        var environment = service.Environment.ToDictionary(
            static v => v.Key, v => v.Value == mount[1] ? Path.GetFullPath(mount[0], bed.Folder) : v.Value);
        return bed.StartImage(host, service.Image, environment);
    }

    private static Dictionary<string, Service> ReadServices()
    {
        using var reader = File.OpenText(Path.Combine(Repository.Root, "deploy", "compose", "compose.yaml"));
        var yaml = new DeserializerBuilder().WithNamingConvention(UnderscoredNamingConvention.Instance).IgnoreUnmatchedProperties().Build();
        return yaml.Deserialize<ComposeFile>(new MergingParser(new Parser(reader))).Services;
    }

    public sealed class ComposeFile
    {
        public required Dictionary<string, Service> Services { get; init; }
    }

    public sealed class Service
    {
        public required string Image { get; init; }

        public required Dictionary<string, string> Environment { get; init; }

        public required List<string> Volumes { get; init; }

        public string? MemLimit { get; init; }
    }
}
