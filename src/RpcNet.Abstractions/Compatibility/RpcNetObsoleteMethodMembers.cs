using System.ComponentModel;
using RpcNet;

/// <summary>Members that methods had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteMethodMembers
{
    extension(RpcMethod method)
    {
        /// <summary>Always false: there is no early data.</summary>
        [Obsolete("This has no effect. See docs/operate/upgrade.md."), EditorBrowsable(EditorBrowsableState.Never)]
        public bool Replayable => false;
    }
}
