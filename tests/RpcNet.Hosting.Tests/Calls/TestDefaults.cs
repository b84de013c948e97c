using System.Runtime.CompilerServices;

namespace RpcNet.Hosting.Tests.Calls;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.PatienceByNamespace[typeof(TestDefaults).Namespace!] = new Patience
    {
        Limit = TimeSpan.FromSeconds(45),
        Interval = TimeSpan.FromMilliseconds(1),
    };
}
