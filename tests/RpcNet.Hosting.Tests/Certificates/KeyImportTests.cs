using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Input;

namespace RpcNet.Hosting.Tests.Certificates;

/// <summary>Windows' errors are simulated, because a test can't unload its user's profile.</summary>
public sealed class KeyImportTests
{
    private const X509KeyStorageFlags User = X509KeyStorageFlags.Exportable;
    private const X509KeyStorageFlags Machine = X509KeyStorageFlags.Exportable | X509KeyStorageFlags.MachineKeySet;

    public static TheoryData<uint> StoreErrors => [0x80070002, 0x80070003, 0x80070005, 0x80090010, 0x80090016, 0x80090024];

    [Fact]
    public void Import_WithAProfile_UsesTheUsersStore() => Assert.Equal(User, KeyImport.Run(static flags => flags));

    [Theory]
    [MemberData(nameof(StoreErrors))]
    public void Import_WithoutAProfile_UsesTheMachinesStore(uint error) =>
        Assert.Equal(Machine, KeyImport.Run(flags => flags == User ? throw new CryptographicException((int)error) : flags));

    [Theory]
    [MemberData(nameof(StoreErrors))]
    public void Import_WithoutAnyStore_BlamesTheProfile(uint error)
    {
        var files = new IdentityFiles(new RpcNetIdentityOptions { Path = "a.pfx", Password = "right" }, "Certificates", ".");

        var e = Assert.Throws<RpcNetStartupException>(() => files.ThrowIfStoreFailed(new CryptographicException((int)error)));

        Assert.Matches("^Certificates:Path = 'a.pfx': .*WEBSITE_LOAD_USER_PROFILE.*Load User Profile", e.Message);
        Assert.DoesNotContain("Password", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Import_WrongPasswordOrDamagedFile_IsNotTriedAgain(bool isDamaged)
    {
        var bundle = PemFiles.Both.Certificate.Export(X509ContentType.Pkcs12, "right");
        var tries = 0;

        Assert.ThrowsAny<CryptographicException>(() => KeyImport.Run(flags =>
        {
            tries++;
            return X509CertificateLoader.LoadPkcs12(isDamaged ? bundle[..100] : bundle, "wrong", flags);
        }));

        Assert.Equal(1, tries);
    }
}
