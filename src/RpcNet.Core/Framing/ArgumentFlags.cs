namespace RpcNet.Framing;

/// <summary>The <see cref="ArgumentForm"/> in the three highest flags of a REQUEST.</summary>
internal static class ArgumentFlags
{
    private const int Shift = 5;

    public static FrameFlags ToFlags(this ArgumentForm form) => (FrameFlags)((int)form << Shift);

    public static ArgumentForm ToArgumentForm(this FrameFlags flags) => (ArgumentForm)((int)flags >> Shift);
}
