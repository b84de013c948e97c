using System.Runtime.CompilerServices;

namespace RpcNet.Compatibility.Tests;

internal static class TestDefaults
{
    public static readonly TimeSpan ProgramLimit = TimeSpan.FromMinutes(3);

    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Limit = TimeSpan.FromSeconds(120),
        Interval = TimeSpan.FromMilliseconds(50),
    };
}
