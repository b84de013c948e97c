using System.Runtime.CompilerServices;

namespace RpcNet.Calls.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Limit = TimeSpan.FromSeconds(45),
        Interval = TimeSpan.FromMilliseconds(1),
    };
}
