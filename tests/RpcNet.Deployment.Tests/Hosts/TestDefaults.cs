using System.Runtime.CompilerServices;

namespace RpcNet.Deployment.Tests.Hosts;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.PatienceByNamespace[typeof(TestDefaults).Namespace!] = new Patience
    {
        Interval = TimeSpan.FromMilliseconds(100),
    };
}
