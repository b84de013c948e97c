using RpcNet.Hosting.Certificates;

namespace RpcNet.Hosting.Tests.Certificates;

public sealed class ContentRootTests
{
    [Theory]
    [InlineData("")]
    [InlineData(".")]
    [InlineData("app")]
    [InlineData("/srv/app")]
    public void Path_BelowARootThatIsNotFull_IsResolved(string root) =>
        Assert.Equal(Path.GetFullPath(Path.Combine(root, "tls.crt")), CertificateFiles.Resolve(root, "tls.crt"));
}
