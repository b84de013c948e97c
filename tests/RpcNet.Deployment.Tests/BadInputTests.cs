using System.Net;
using System.Net.Sockets;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Deployment.Tests;

/// <summary>Each mistake gives one message that names the setting, and a non-zero exit where it is fatal.</summary>
[Tier(Tier.CI)]
public sealed class BadInputTests
{
    [Fact]
    public async Task Role_Unknown_ExitsAndNamesTheRoles()
    {
        using var folder = new TempFolder();
        await using var process = SampleProcess.Start("manager", folder.Path);

        Assert.NotEqual(0, await process.ExitAsync());
        Assert.Contains("The role 'manager' is unknown", process.Output);
        Assert.Contains("--role director, --role worker or --role client", process.Output);
    }

    [Fact]
    public async Task Port_InUse_ExitsAndNamesTheSetting()
    {
        Engine.Require();
        using var folder = new TempFolder();
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        taken.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)taken.LocalEndPoint!).Port;
        await using var process = SampleProcess.Start("director", folder.Path, ("DIRECTOR_ADDR", $"127.0.0.1:{port}"));

        Assert.NotEqual(0, await process.ExitAsync());
        Assert.Contains("RpcNet:Listen:Address", process.Output);
        Assert.Contains($"127.0.0.1:{port}", process.Output);
        AssertNoStackTrace(process);
    }

    /// <summary>The listener opens all its sockets, and then starts its threads. The limits end one step each.</summary>
    [Theory]
    [InlineData(210)]
    [InlineData(300)]
    public async Task OpenFiles_TooFewForTheListener_ExitsAndNamesTheLimit(int files)
    {
        Assert.SkipUnless(Ngtcp2Transport.IsSupported, "libngtcp2 can't be loaded.");
        using var folder = new TempFolder();
        await using var process = SampleProcess.StartLimited(
            files,
            folder.Path,
            ("DIRECTOR_ADDR", $"127.0.0.1:{Ports.Find()}"),
            ("RpcNet__Transport__Engine", "Ngtcp2"),
            ("RpcNet__Transport__IoThreads", "64"));

        Assert.NotEqual(0, await process.ExitAsync());
        Assert.Matches("on open files.*, or lower IoThreads", process.Output);
        AssertNoStackTrace(process);
    }

    [Theory]
    [InlineData("RpcNet__Transport__Engine", "Carrier", "RpcNet:Transport:Engine")]
    [InlineData("RpcNet__Cluster__StaticQuorum", "0", "RpcNet:Cluster:StaticQuorum")]
    [InlineData("RpcNet__Clustre__ClusterName", "x", "RpcNet:Cluster")]
    [InlineData("RpcNet__Certificates__Path", "/does/not/exist.pem", "/does/not/exist.pem")]
    [InlineData("DIRECTOR_ADDR", "nowhere", "nowhere")]
    public async Task Setting_Wrong_ExitsAndNamesIt(string name, string value, string expected)
    {
        using var folder = new TempFolder();
        await using var process = SampleProcess.Start(
            "director", folder.Path, ("DIRECTOR_ADDR", $"127.0.0.1:{Ports.Find()}"), (name, value));

        Assert.NotEqual(0, await process.ExitAsync());
        Assert.Contains(expected, process.Output);
        AssertNoStackTrace(process);
    }

    [Theory]
    [InlineData("client", "127.0.0.1", "The port is missing")]
    [InlineData("client", "director", "The port is missing")]
    [InlineData("client", "61000", "The host is missing")]
    [InlineData("client", "[::1]", "The port is missing")]
    [InlineData("worker", "127.0.0.1", "The port is missing")]
    public async Task DirectorAddress_Incomplete_ExitsAndSaysWhatIsMissing(string role, string address, string expected)
    {
        using var folder = new TempFolder();
        await using var process = SampleProcess.Start(role, folder.Path, ("DIRECTOR_ADDR", address));

        Assert.Equal(1, await process.ExitAsync());
        Assert.Contains(expected, process.Output);
        AssertNoStackTrace(process);
    }

    [Fact]
    public async Task Production_WithoutCertificates_RefusesToStart()
    {
        Engine.Require();
        using var folder = new TempFolder();
        await using var process = SampleProcess.Start(
            "director", folder.Path, ("DIRECTOR_ADDR", $"127.0.0.1:{Ports.Find()}"), ("DOTNET_ENVIRONMENT", "Production"));

        Assert.NotEqual(0, await process.ExitAsync());
        Assert.Contains("RpcNet:Certificates", process.Output);
        Assert.False(Directory.Exists(Path.Combine(folder.Path, "certs")), "Development certificates were made in Production.");
        AssertNoStackTrace(process);
    }

    [Fact]
    public async Task Client_DirectorUnreachable_SaysSoAndGoesOn()
    {
        Engine.Require();
        using var folder = new TempFolder();
        var address = $"127.0.0.1:{Ports.Find()}";
        await using var client = SampleProcess.Start("client", folder.Path, ("DIRECTOR_ADDR", address));

        await client.ExpectAsync($"Cannot connect to {address}");
        await client.ExpectAsync("Sending task: task-2");
        Assert.False(client.HasExited, client.Output);
        AssertNoStackTrace(client);
    }

    private static void AssertNoStackTrace(SampleProcess process) => Assert.DoesNotContain("   at ", process.Output);
}
