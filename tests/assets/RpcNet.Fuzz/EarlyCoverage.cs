using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace RpcNet.Fuzz;

/// <summary>Generated module initializers, which run after this one, call instrumented code before the fuzzer has its map of coverage.</summary>
internal static class EarlyCoverage
{
    [ModuleInitializer]
    internal static unsafe void Discard() => SharpFuzz.Common.Trace.SharedMem = (byte*)NativeMemory.AllocZeroed(1 << 16);
}
