using Microsoft.Extensions.Configuration;
using RpcNet.Cli.Connections;

namespace RpcNet.Cli.Tests.Connections;

public sealed class DevelopmentSettingsTests
{
    private const string Setting = "RpcNet:Certificates:DevelopmentDirectory";

    [Fact]
    public void Read_OfARelativeFolder_StartsAtTheCurrentOne() =>
        Assert.Equal([new(Setting, Path.Combine(Environment.CurrentDirectory, "shared"))], Read("shared"));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    public void Read_WithoutAFolder_LeavesTheDefault(string? folder) => Assert.Empty(Read(folder));

    [Theory]
    [InlineData("dev-ca.pem", new[] { true })]
    [InlineData("ca.crt", new[] { false, true })]
    [InlineData("tls.crt", new[] { false, true })]
    public void FolderThatNobodyNamed_IsTriedOnlyIfItHasCertificates(string file, bool[] isDevelopment)
    {
        var folder = Directory.CreateTempSubdirectory();
        File.WriteAllText(Path.Combine(folder.FullName, file), "");

        var tried = ServerConnection.GetEnvironments("127.0.0.1:1", new ConnectionSettings { Certificates = folder.FullName, IsDefaultFolder = true });

        folder.Delete(recursive: true);
        Assert.Equal(isDevelopment, tried);
    }

    private static IEnumerable<KeyValuePair<string, string?>> Read(string? folder) =>
        DevelopmentSettings.Read(new ConfigurationBuilder().AddInMemoryCollection([new(Setting, folder)]).Build());
}
