using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests.StoredData;

public sealed class CertificateFilesTests(Versions versions)
{
    /// <summary>The fixture has all but "new", and "stolen" is revoked. The working tree revokes "lost", which only "new" is told.</summary>
    [Theory]
    [InlineData("folders-8d1df28")]
    [InlineData("folders-edc9778")]
    public async Task Certificates_Stored_KeepTheirRights(string fixture)
    {
        var folder = await Fixtures.CopyCertificatesAsync(fixture, versions.Rebuilt);

        var facts = await versions.Rebuilt.RunAsync("open-files", folder);

        Assert.Equal(
            [
                "old has its host", "alice keeps the role", "members new old",
                "web calls old works", "web calls new works",
                "stolen calls old is refused", "stolen calls new is refused",
                "lost calls old works", "lost calls new is refused",
                "web drains is refused", "alice drains works",
            ],
            facts["files"]);
    }

    [Fact]
    public async Task DevelopmentCertificates_OfTheRelease_StayInUse()
    {
        var release = await versions.GetReleaseAsync();
        var folder = release.Released.CreateFolder();
        await release.Released.RunAsync("write-development", folder);
        var written = ReadCertificate();

        var facts = await release.Upgraded.RunAsync("open-development", folder);

        Assert.Contains("tea", Assert.Single(facts["answer"]));
        Assert.Equal(written, ReadCertificate());

        string ReadCertificate() =>
            File.ReadAllText(Assert.Single(Directory.GetFiles(folder, "dev-cert.pem", SearchOption.AllDirectories)));
    }
}
