using System.Runtime.CompilerServices;

namespace RpcNet.Coordination.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Limit = TimeSpan.FromSeconds(120),
        Interval = TimeSpan.FromMilliseconds(50),
    };
}
