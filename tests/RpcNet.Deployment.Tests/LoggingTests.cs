namespace RpcNet.Deployment.Tests;

/// <summary>The sample logs through Serilog, as its configuration says.</summary>
[Tier(Tier.CI)]
public sealed class LoggingTests
{
    [Fact]
    public async Task Serilog_ConfiguredByTheEnvironment_LogsInThatFormatAndDetail()
    {
        Engine.Require();
        using var folder = new TempFolder();
        await using var director = SampleProcess.Start(
            "director",
            folder.Path,
            ("DIRECTOR_ADDR", $"127.0.0.1:{Ports.Find()}"),
            ("Serilog__MinimumLevel__Override__RpcNet", "Information"),
            ("Serilog__WriteTo__0__Args__outputTemplate", "<{Level}|{SourceContext}> {Message:lj}{NewLine}"));
        await director.ExpectAsync("<Information|RpcNet.Hosting> RpcNet listens on 127.0.0.1:");

        // Users name the sample's categories in their own settings.
        await director.ExpectAsync("<Information|ClusterTutorial.ClusterEventLog>");
    }
}
