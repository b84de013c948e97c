using System.Security.AccessControl;
using System.Security.Principal;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Cluster;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Certificates;

public sealed class ClusterAuthorityTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new(Identities.Now);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Identity_OfAMember_NamesItsNodeAndHosts()
    {
        using (ClusterAuthority.Create(_folder.File("authority"), "my_orders", timeProvider: _time))
        {
        }

        using var authority = ClusterAuthority.Open(_folder.File("authority"), _time);
        using var certificate = authority.IssueMember(_folder.File("certs"), "Orders-1.a_b", ["orders.example", "10.0.0.1"]);
        Assert.Equal(new MemberName("my_orders", new NodeId("Orders-1.a_b")), MemberName.Find(certificate));
        Assert.True(certificate.MatchesHostname("orders.example"));
        Assert.True(certificate.MatchesHostname("10.0.0.1"));
        Assert.True(certificate.MatchesHostname("localhost"));
        Assert.Equal(Identities.Now + ClusterAuthority.DefaultValidity, certificate.NotAfter.ToUniversalTime());
        Assert.Equal([".gitignore", "ca.crl", "ca.crt", "tls.crt", "tls.key"], Directory.GetFiles(_folder.File("certs")).Select(Path.GetFileName).Order());
    }

    [Fact]
    public void Keys_AreReadableByTheirUserAlone()
    {
        using var authority = ClusterAuthority.Create(_folder.File("authority"));
        authority.IssueMember(_folder.File("certs"), "a").Dispose();
        KeyFiles.AssertPrivate(_folder.File("authority/ca.key"));
        KeyFiles.AssertPrivate(_folder.File("certs/tls.key"));

        authority.IssueMember(_folder.File("certs"), "a", overwrite: true).Dispose();
        KeyFiles.AssertPrivate(_folder.File("certs/tls.key"));
    }

    [Fact]
    public void Key_RenewedOnWindows_StaysReadableForWhoeverWasGivenAccess()
    {
        if (!OperatingSystem.IsWindows())
        {
            Assert.Skip("Only Windows keeps the permissions of a replaced key.");
            return;
        }

        using var authority = ClusterAuthority.Create(_folder.File("authority"));
        authority.IssueMember(_folder.File("certs"), "a").Dispose();
        var key = new FileInfo(_folder.File("certs/tls.key"));
        var reader = new SecurityIdentifier(WellKnownSidType.WorldSid, domainSid: null);
        var security = key.GetAccessControl();
        security.AddAccessRule(new FileSystemAccessRule(reader, FileSystemRights.Read, AccessControlType.Allow));
        key.SetAccessControl(security);

        authority.IssueMember(_folder.File("certs"), "a", overwrite: true).Dispose();

        Assert.Contains(reader, KeyFiles.ListAccounts(key.FullName));
    }

    [Fact]
    public void Key_ThatCannotBeReplaced_LeavesNoCopy()
    {
        using var authority = ClusterAuthority.Create(_folder.File("authority"));
        Directory.CreateDirectory(_folder.File("certs/tls.key"));

        var e = Record.Exception(() => authority.IssueMember(_folder.File("certs"), "a"));

        Assert.True(e is IOException or UnauthorizedAccessException, $"{e}");
        Assert.Empty(Directory.GetFiles(_folder.File("certs")));
    }

    [Fact]
    public void Keys_AreOnlyReplacedOnRequest()
    {
        using var authority = ClusterAuthority.Create(_folder.File("authority"));
        authority.IssueMember(_folder.File("certs"), "a").Dispose();
        var (authorityKey, key) = (File.ReadAllText(_folder.File("authority/ca.key")), File.ReadAllText(_folder.File("certs/tls.key")));
        Assert.Throws<IOException>(() => ClusterAuthority.Create(_folder.File("authority")));
        Assert.Throws<IOException>(() => authority.IssueMember(_folder.File("certs"), "b"));
        Assert.Throws<IOException>(() => authority.IssueClient(_folder.File("certs"), "b"));
        Assert.Equal((authorityKey, key), (File.ReadAllText(_folder.File("authority/ca.key")), File.ReadAllText(_folder.File("certs/tls.key"))));

        authority.IssueMember(_folder.File("certs"), "a", overwrite: true).Dispose();
        Assert.NotEqual(key, File.ReadAllText(_folder.File("certs/tls.key")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("..")]
    [InlineData("a/b")]
    [InlineData("a b")]
    [InlineData("10.0.0.1:61000")]
    public void Name_ThatACertificateCannotHave_IsRefused(string name)
    {
        using var authority = ClusterAuthority.Create(_folder.File("authority"));
        Assert.Throws<ArgumentException>(() => authority.IssueMember(_folder.File("certs"), name));
        Assert.Throws<ArgumentException>(() => authority.IssueClient(_folder.File("certs"), name));
        Assert.Throws<ArgumentException>(() => authority.Revoke(name));
        Assert.Throws<ArgumentException>(() => ClusterAuthority.Create(_folder.File("other"), name));
        Assert.True(File.Exists(_folder.File("authority/ca.key")));
    }
}
