namespace RpcNet;

/// <summary>
/// How a request holds its arguments, and which of them a server may ignore. The payload doesn't show it, because a single value can look
/// like a list. The numbers are those on the wire.
/// </summary>
internal enum ArgumentForm : byte
{
    Unstated = 0,
    Value = 1,
    OptionalValue = 2,

    /// <summary>A list with at least two required arguments.</summary>
    List = 3,
    ListWithOneRequired = 4,
    OptionalList = 5,
}
