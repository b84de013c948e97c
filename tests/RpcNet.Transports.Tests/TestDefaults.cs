using System.Runtime.CompilerServices;

namespace RpcNet.Transports.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Interval = TimeSpan.FromMilliseconds(5),
    };
}
