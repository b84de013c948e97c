using System.Runtime.CompilerServices;

namespace AspNetCore.Tests.GrpcAndHttp;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.PatienceByNamespace[typeof(TestDefaults).Namespace!] = new Patience
    {
        Limit = TimeSpan.FromSeconds(40),
        Interval = TimeSpan.FromMilliseconds(5),
    };
}
