using System.Runtime.CompilerServices;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Hosting.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Clock = ProcessTime.Shared,
    };
}
