using System.Runtime.InteropServices;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Tests.Ngtcp2;

public sealed class LinuxSystemTests
{
    private const string Ubuntu2404 = "VERSION_ID=\"24.04\"\nID=ubuntu\nID_LIKE=debian\n";

    [Theory]
    [InlineData(Ubuntu2404, "apt-get", "apt-get install libgnutls30.")]
    [InlineData(Ubuntu2404, null, "an image that has the package libgnutls30.")]
    [InlineData("ID=azurelinux", "tdnf", "tdnf install gnutls.")]
    [InlineData("", null, "an image that has the package gnutls.")]
    public void MissingGnuTls_NamesThisSystemsPackage(string release, string? installer, string advice) =>
        Assert.EndsWith(advice, new LinuxSystem(release, installer, Architecture.X64).ExplainMissingGnuTls());

    [Theory]
    [InlineData(Ubuntu2404, "apt-get", null)]
    [InlineData("ID=ubuntu\nVERSION_ID=\"25.04\"", "apt-get", "apt-get install libngtcp2-crypto-gnutls8.")]
    [InlineData("ID=ubuntu\nVERSION_ID=\"26.04\"", null, null)]
    [InlineData("ID=debian\nVERSION_ID=\"12\"", "apt-get", null)]
    [InlineData("ID=debian\nVERSION_ID=\"13\"", "apt-get", "apt-get install libngtcp2-crypto-gnutls8.")]
    [InlineData("ID=debian", "apt-get", "apt-get install libngtcp2-crypto-gnutls8.")]
    [InlineData("ID=fedora\nVERSION_ID=43", "dnf", "dnf install ngtcp2-crypto-gnutls.")]
    [InlineData("ID=\"rhel\"\nID_LIKE=\"fedora\"", "dnf", null)]
    public void MissingNgtcp2_NamesAPackageOnlyIfThisSystemHasOne(string release, string? installer, string? command)
    {
        var reason = new LinuxSystem(release, installer, Architecture.X64).ExplainMissingNgtcp2(wasPackaged: true);

        Assert.Equal(command, reason.Split("system's library: ").ElementAtOrDefault(1));
    }

    [Theory]
    [InlineData(Architecture.X64, false, "-p:Ngtcp2Source=")]
    [InlineData(Architecture.Arm64, true, "Deploy the application with the native files")]
    [InlineData(Architecture.S390x, false, "only for x64 and Arm64")]
    public void MissingNgtcp2_SaysWhyRpcNetsCopyIsMissing(Architecture architecture, bool wasPackaged, string advice) =>
        Assert.Contains(advice, new LinuxSystem(Ubuntu2404, "apt-get", architecture).ExplainMissingNgtcp2(wasPackaged));
}
