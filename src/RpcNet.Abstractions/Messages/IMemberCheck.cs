namespace RpcNet.Messages;

/// <summary>More rules for an object's members. They run while it's read: reading ahead would scan nested objects on each level.</summary>
internal interface IMemberCheck
{
    /// <summary>Throws if the members that were read don't go together.</summary>
    void CheckPresent(in MemberCursor cursor);
}
