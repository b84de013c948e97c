using k8s;
using k8s.Models;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

/// <summary>The manifests in deploy/kubernetes: what a user applies is what the hosts get.</summary>
internal static class KubernetesManifest
{
    public static string Folder { get; } = Path.Combine(Repository.Root, "deploy", "kubernetes");

    /// <summary>The pod of the StatefulSet.</summary>
    public static V1PodSpec Member { get; } = Load<V1StatefulSet>("statefulset.yaml").Spec.Template.Spec;

    /// <summary>Reads a manifest. Fields that the type doesn't have are errors.</summary>
    public static T Load<T>(string file) => KubernetesYaml.Deserialize<T>(File.ReadAllText(Path.Combine(Folder, file)), strict: true);

    /// <summary>The fields of a pod that runs on this host.</summary>
    public static Dictionary<string, string> Fields(NetworkHost host) => new() { ["metadata.name"] = host.Name, ["status.podIP"] = $"{host.Address}" };

    /// <summary>The environment variables of the container, as the kubelet sets them.</summary>
    /// <param name="pod">The pod, which has one container.</param>
    /// <param name="fields">The pod's own fields, such as "metadata.name".</param>
    /// <param name="volumes">The folders that stand for the volumes, by name.</param>
    public static Dictionary<string, string> Environment(
        V1PodSpec pod, IReadOnlyDictionary<string, string> fields, IReadOnlyDictionary<string, string> volumes)
    {
        var container = Assert.Single(pod.Containers);
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var variable in container.Env)
        {
            var value = variable.Value ?? fields[variable.ValueFrom.FieldRef.FieldPath];
            foreach (var (name, known) in variables)
            {
                value = value.Replace($"$({name})", known, StringComparison.Ordinal);
            }

            foreach (var mount in container.VolumeMounts)
            {
                if (value == mount.MountPath || value.StartsWith($"{mount.MountPath}/", StringComparison.Ordinal))
                {
                    value = volumes[mount.Name] + value[mount.MountPath.Length..];
                }
            }

            variables.Add(variable.Name, value);
        }

        return variables;
    }
}
