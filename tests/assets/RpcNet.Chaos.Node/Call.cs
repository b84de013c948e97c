namespace RpcNet.Chaos.Node;

internal enum CallKind
{
    Read,
    Write,
    LargeWrite,
    SlowWrite,
    Download,
    Upload,
    Echo,
}

/// <summary>A call that has ended. The times are <see cref="Environment.TickCount64"/>, which all processes share.</summary>
internal sealed record Call(int Id, CallKind Kind, long Start, long End, string? Failure);
