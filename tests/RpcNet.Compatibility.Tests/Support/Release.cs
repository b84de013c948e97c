namespace RpcNet.Compatibility.Tests.Support;

/// <summary>The release's build of RpcNet.Compatibility.App, before and after its libraries are replaced.</summary>
/// <param name="Released">The program on the release's libraries.</param>
/// <param name="Upgraded">The same program, not compiled again, on the libraries of the working tree.</param>
public sealed record Release(Installation Released, Installation Upgraded)
{
    public const string Name = "0.6";
}
