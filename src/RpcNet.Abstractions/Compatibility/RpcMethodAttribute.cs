using System.ComponentModel;

namespace RpcNet;

public sealed partial class RpcMethodAttribute
{
    /// <summary>Has no effect: there is no early data.</summary>
    [Obsolete("This has no effect. See docs/operate/upgrade.md."), EditorBrowsable(EditorBrowsableState.Never)]
    public bool Replayable { get; set; }
}
