using System.Runtime.CompilerServices;

namespace RpcNet.Cluster.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Limit = TimeSpan.FromSeconds(20),
        Interval = TimeSpan.FromMilliseconds(2),
    };
}
