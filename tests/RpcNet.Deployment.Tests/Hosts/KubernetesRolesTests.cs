using k8s;
using k8s.Models;
using RpcNet.Deployment.Tests.Hosts.Bed;
using YamlDotNet.RepresentationModel;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>The manifests in deploy/kubernetes-roles, which docs/operate/kubernetes.md explains.</summary>
[Tier(Tier.CI)]
public sealed class KubernetesRolesTests
{
    private static readonly V1Deployment Workers = Load<V1Deployment>("workers.yaml", "Deployment");
    private static readonly V1Deployment Web = Load<V1Deployment>("web.yaml", "Deployment");

    /// <summary>By the name of its secret.</summary>
    private static readonly Dictionary<string, YamlNode> Certificates = new[] { "../kubernetes/certificate.yaml", "web.yaml" }
        .Select(static file => Parse(Find(file, "Certificate"))["spec"])
        .ToDictionary(static spec => $"{spec["secretName"]}");

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task FrontEnd_WhileAllDirectorsAndAWorkerAreReplaced_SeesNoError()
    {
        await using var bed = await TestBed.CreateAsync();
        var director = $"{Parse(Find("kustomization.yaml", "Kustomization"))["images"][0]["newName"]}";
        var (worker, web) = (Workers.Spec.Template.Spec, Web.Spec.Template.Spec);
        await StartAsync(bed, "orders-0", KubernetesManifest.Member, director);
        await StartAsync(bed, "orders-1", KubernetesManifest.Member, director);
        await StartAsync(bed, "worker-a", worker);
        await TestBed.WaitForViewAsync(bed.Pods);
        var members = bed.Pods.ToList();
        var frontEnd = await StartAsync(bed, "web", web);
        await TestBed.WaitForAnswersAsync(frontEnd, "worker-a");

        // Only directors at new addresses can report the new worker.
        foreach (var old in members.Take(2))
        {
            await bed.DeleteAsync(old);
            await StartAsync(bed, old.Name, KubernetesManifest.Member, director);
        }

        await StartAsync(bed, "worker-b", worker);
        await bed.DeleteAsync(members[2]);
        await TestBed.WaitForAnswersAsync(frontEnd, "worker-b");
        await bed.AssertNoFailuresAsync();
    }

    [Fact]
    public void Manifests_FitTheTypesOfKubernetesAndTheBase()
    {
        Assert.Equal(["../kubernetes", "workers.yaml", "web.yaml"], Texts(Parse(Find("kustomization.yaml", "Kustomization"))["resources"]));
        Assert.Equal(Workers.Spec.Template.Metadata.Labels, Load<V1PodDisruptionBudget>("workers.yaml", "PodDisruptionBudget").Spec.Selector.MatchLabels);
        Assert.Equal(Web.Spec.Template.Metadata.Labels, Load<V1Service>("web.yaml", "Service").Spec.Selector);
        var seeds = KubernetesManifest.Load<V1Service>("service.yaml");
        foreach (var deployment in new[] { Workers, Web })
        {
            Assert.Equal(deployment.Spec.Template.Metadata.Labels, deployment.Spec.Selector.MatchLabels);
            Assert.NotEqual(seeds.Spec.Selector["app"], deployment.Spec.Template.Metadata.Labels["app"]);
        }

        // A worker has the settings of the base's members, which run in CI, and a tag.
        Assert.Equal(
            Settings(KubernetesManifest.Member).Append("RpcNet__Cluster__Tags__role=worker").Order(), Settings(Workers.Spec.Template.Spec).Order());
        Assert.Contains(
            $"RpcNet__Clients__IOrders__Target=director:{seeds.Metadata.Name}:{seeds.Spec.Ports[0].Port}?role=worker", Settings(Web.Spec.Template.Spec));
        Assert.Contains("orders", Texts(CertificateOf(Workers.Spec.Template.Spec)["dnsNames"]));
        Assert.DoesNotContain("orders", Texts(CertificateOf(Web.Spec.Template.Spec)["dnsNames"]));

        static IEnumerable<string> Settings(V1PodSpec pod) =>
            pod.Containers[0].Env.Select(static v => $"{v.Name}={v.Value ?? v.ValueFrom.FieldRef.FieldPath}");
    }

    [Fact]
    public void Pods_All_ReserveTheMemoryThatTheirBudgetAssumes()
    {
        foreach (var pod in new[] { KubernetesManifest.Member, Workers.Spec.Template.Spec, Web.Spec.Template.Spec })
        {
            var resources = Assert.Single(pod.Containers).Resources;
            Assert.NotNull(resources);
            Assert.Equal(resources.Limits["memory"], resources.Requests["memory"]);

            // The smallest container that docs/decide/limits.md recommends.
            Assert.InRange(resources.Limits["memory"].ToInt64(), 256 << 20, long.MaxValue);
            Assert.Contains("cpu", resources.Requests.Keys);
            Assert.DoesNotContain("cpu", resources.Limits.Keys);
        }
    }

    [Fact]
    public void FrontEnd_BeforeItStops_PausesWithoutAShellAndKeepsItsTimeToDrain()
    {
        var pod = Web.Spec.Template.Spec;

        var pause = Assert.Single(pod.Containers).Lifecycle?.PreStop?.Sleep;

        Assert.NotNull(pause);
        Assert.InRange(pause.Seconds, 1, long.MaxValue);
        Assert.Equal(KubernetesManifest.Member.TerminationGracePeriodSeconds, pod.TerminationGracePeriodSeconds - pause.Seconds);
    }

    /// <summary>A client-side apply merges ports by their number alone: https://github.com/kubernetes/kubernetes/issues/105610</summary>
    [Fact]
    public void Manual_EachApply_IsServerSide()
    {
        var commands = Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .Where(static line => line.Contains("kubectl apply", StringComparison.Ordinal))
            .ToList();

        Assert.NotEmpty(commands);
        Assert.All(commands, static line => Assert.Contains("--server-side", line, StringComparison.Ordinal));
    }

    private static async Task<Pod> StartAsync(TestBed bed, string name, V1PodSpec spec, string? image = null)
    {
        var certificate = CertificateOf(spec);
        var tls = bed.IssueSecret($"{certificate["secretName"]}", Texts(certificate["dnsNames"]), Texts(certificate["usages"]).Contains("server auth"));
        var host = await bed.AddHostAsync(name);

        // The headless Service selects only the StatefulSet's pods.
        if (ReferenceEquals(spec, KubernetesManifest.Member))
        {
            bed.Publish("orders", host);
        }

        var environment = KubernetesManifest.Environment(
            spec, KubernetesManifest.Fields(host), new Dictionary<string, string> { ["tls"] = tls, ["trust"] = tls });
        var pod = bed.StartImage(host, image ?? spec.Containers[0].Image, environment);
        await TestBed.WaitReadyAsync(pod);
        return pod;
    }

    private static YamlNode CertificateOf(V1PodSpec pod) => Certificates[pod.Volumes.Single(static v => v.Name == "tls").Secret.SecretName];

    private static T Load<T>(string file, string kind) => KubernetesYaml.Deserialize<T>(Find(file, kind), strict: true);

    private static string Find(string file, string kind) => File.ReadAllText(Path.Combine(Repository.Root, "deploy", "kubernetes-roles", file))
        .Split("\n---\n")
        .Single(document => $"{Parse(document)["kind"]}" == kind);

    private static YamlNode Parse(string document)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(document));
        return stream.Documents[0].RootNode;
    }

    private static string[] Texts(YamlNode list) => [.. ((YamlSequenceNode)list).Select(static item => $"{item}")];
}
