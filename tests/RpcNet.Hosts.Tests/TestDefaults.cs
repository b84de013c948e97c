using System.Runtime.CompilerServices;

namespace RpcNet.Hosts.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Interval = TimeSpan.FromMilliseconds(100),
    };
}
