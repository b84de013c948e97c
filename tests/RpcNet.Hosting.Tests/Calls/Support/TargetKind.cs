namespace RpcNet.Hosting.Tests.Calls.Support;

public enum TargetKind
{
    Address,

    /// <summary>A name with one address.</summary>
    Name,

    /// <summary>A name with several addresses. Nothing listens at one of them, as at ::1 of "localhost".</summary>
    Names,
    Cluster,
    Director,
    Service,
    Agents,
}
