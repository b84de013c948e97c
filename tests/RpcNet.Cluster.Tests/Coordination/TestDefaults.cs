using System.Runtime.CompilerServices;

namespace RpcNet.Cluster.Tests.Coordination;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.PatienceByNamespace[typeof(TestDefaults).Namespace!] = new Patience
    {
        Limit = TimeSpan.FromSeconds(120),
        Interval = TimeSpan.FromMilliseconds(50),
    };
}
