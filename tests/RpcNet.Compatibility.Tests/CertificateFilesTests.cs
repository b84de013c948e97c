using RpcNet.Compatibility.Tests.Support;

namespace RpcNet.Compatibility.Tests;

public sealed class CertificateFilesTests(Versions versions)
{
    /// <summary>The release revokes "stolen" and issues all but "new". The working tree revokes "lost", which only "new" is told.</summary>
    [Theory]
    [MemberData(nameof(Versions.Releases), MemberType = typeof(Versions))]
    public async Task Certificates_WrittenByTheRelease_KeepTheirRights(string release)
    {
        var folder = versions[release].Released.CreateFolder();
        await versions[release].Released.RunAsync("write-files", folder);
        var development = ReadDevelopmentCertificates();

        Assert.Equal(
            [
                "development works", "members new old",
                "web calls old works", "web calls new works",
                "stolen calls old is refused", "stolen calls new is refused",
                "lost calls old works", "lost calls new is refused",
                "web drains is refused", "alice drains works",
            ],
            (await versions[release].Upgraded.RunAsync("open-files", folder))["files"]);
        Assert.Equal(Assert.Single(development), Assert.Single(ReadDevelopmentCertificates()));

        List<string> ReadDevelopmentCertificates() => [.. Directory.GetFiles(folder, "dev-cert.pem", SearchOption.AllDirectories).Select(File.ReadAllText)];
    }
}
