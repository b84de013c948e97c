using System.Runtime.CompilerServices;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Core.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Interval = TimeSpan.FromMilliseconds(1),
        Clock = ProcessTime.Shared,
    };
}
