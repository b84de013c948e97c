using k8s;
using k8s.Models;
using RpcNet.Deployment.Tests.Hosts.Bed;

namespace RpcNet.Deployment.Tests.Hosts;

/// <summary>The manifests in deploy/kubernetes, which docs/operate/kubernetes.md explains.</summary>
[Tier(Tier.CI)]
public sealed class KubernetesTests
{
    [Fact]
    public async Task Manifests_FollowedToTheLetter_FormAClusterWhosePodsCallEachOther()
    {
        await using var bed = await TestBed.CreateAsync();

        // A StatefulSet makes the next pod when the last one is ready.
        await bed.StartInOrderAsync(3);
        await bed.WaitForAnswersFromAllAsync();
        await bed.AssertNoFailuresAsync();
    }

    [Fact]
    public void Manifests_FitTheTypesOfKubernetesAndEachOther()
    {
        var service = KubernetesManifest.Load<V1Service>("service.yaml");
        var set = KubernetesManifest.Load<V1StatefulSet>("statefulset.yaml");
        var budget = KubernetesManifest.Load<V1PodDisruptionBudget>("disruption-budget.yaml");

        var labels = set.Spec.Template.Metadata.Labels;
        Assert.Equal(labels, set.Spec.Selector.MatchLabels);
        Assert.Equal(labels, service.Spec.Selector);
        Assert.Equal(labels, budget.Spec.Selector.MatchLabels);
        Assert.Equal(service.Metadata.Name, set.Spec.ServiceName);

        var container = Assert.Single(set.Spec.Template.Spec.Containers);
        Assert.All(service.Spec.Ports, port => Assert.Contains(container.Ports, p => (p.ContainerPort, p.Protocol) == (port.Port, port.Protocol)));
        Assert.All(container.VolumeMounts, mount => Assert.Contains(set.Spec.Template.Spec.Volumes, v => v.Name == mount.Name));
        Assert.All(
            new[] { container.StartupProbe, container.LivenessProbe, container.ReadinessProbe },
            probe => Assert.Contains(container.Ports, p => p.Name == probe.HttpGet.Port.Value));
    }

    /// <summary>https://kubernetes.io/docs/concepts/security/pod-security-standards/#restricted</summary>
    [Fact]
    public void Pod_MeetsTheRestrictedPolicy()
    {
        var pod = KubernetesManifest.Load<V1StatefulSet>("statefulset.yaml").Spec.Template.Spec;
        var container = Assert.Single(pod.Containers);

        Assert.True(pod.SecurityContext.RunAsNonRoot);
        Assert.True(pod.SecurityContext.RunAsUser > 0);
        Assert.Equal("RuntimeDefault", pod.SecurityContext.SeccompProfile.Type);
        Assert.False(container.SecurityContext.AllowPrivilegeEscalation);
        Assert.Equal(["ALL"], container.SecurityContext.Capabilities.Drop);
        Assert.All(pod.Volumes, static v => Assert.True(v.Secret is not null || v.ConfigMap is not null));
    }

    [Fact]
    public void Pod_TrustsABundleThatARenewalDoesNotReplace()
    {
        var pod = KubernetesManifest.Load<V1StatefulSet>("statefulset.yaml").Spec.Template.Spec;
        var container = Assert.Single(pod.Containers);
        var path = container.Env.Single(static v => v.Name == "RpcNet__Certificates__TrustedCaPath").Value;

        var mount = container.VolumeMounts.Single(m => path.StartsWith($"{m.MountPath}/", StringComparison.Ordinal));

        Assert.NotNull(pod.Volumes.Single(v => v.Name == mount.Name).ConfigMap);

        // The kubelet doesn't update a mount with a subpath.
        Assert.Null(mount.SubPath);
    }

    [Fact]
    public void Kustomization_HasAllManifests()
    {
        var lines = File.ReadAllLines(Path.Combine(KubernetesManifest.Folder, "kustomization.yaml"));
        var listed = lines.Where(static l => l.StartsWith("  - ", StringComparison.Ordinal)).Select(static l => l[4..]);
        var files = Directory.GetFiles(KubernetesManifest.Folder, "*.yaml").Select(Path.GetFileName).Where(static f => f != "kustomization.yaml");
        Assert.Equal(files.Order(), listed.Order());
    }
}
