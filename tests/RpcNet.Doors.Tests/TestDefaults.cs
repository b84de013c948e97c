using System.Runtime.CompilerServices;

namespace Doors.Tests;

internal static class TestDefaults
{
    [ModuleInitializer]
    internal static void Apply() => Eventually.Patience = new Patience
    {
        Limit = TimeSpan.FromSeconds(40),
        Interval = TimeSpan.FromMilliseconds(5),
    };
}
