using System.Globalization;
using System.Text.RegularExpressions;

namespace RpcNet.Samples.Tests;

/// <summary>Each sample does what its README says.</summary>
[Tier(Tier.CI)]
public sealed partial class SamplesTests
{
    [Fact]
    public async Task Greeting_ClientCallsServer_PrintsTheAnswer()
    {
        var address = $"--RpcNet:Listen:Address=127.0.0.1:{Ports.Find()}";
        using var server = SampleProcess.Start("Greeting", address);
        await server.ExpectAsync("listens on");

        using var client = SampleProcess.Start("Greeting", address, "--greet", "Ada");

        Assert.Equal("Hello Ada!\n", await client.FinishAsync());
        await server.ExpectAsync("Greeting Ada");
    }

    [Fact]
    public async Task Greeting_WithoutServer_Fails()
    {
        using var client = SampleProcess.Start("Greeting", $"--RpcNet:Listen:Address=127.0.0.1:{Ports.Find()}", "--greet", "Ada");

        Assert.Empty(await client.FinishAsync(exitCode: 1));
    }

    [Fact]
    public async Task Calculator_Runs_PrintsResultsAndErrors()
    {
        var output = await RunAsync("Calculator");

        Assert.Contains("2 + 3 = 5\n1 / 4 = 0.25\nThere are 168 primes below 1000.\n1 / 0: InvalidArgument: Can't divide by zero.\n", output);
        Assert.Contains("Primes below 2147483647: DeadlineExceeded: ", output);
        Assert.Contains("Server: nobody waits for the primes anymore, so I stop counting.\n", output);
    }

    [Fact]
    public async Task Echo_Runs_ShowsAllKindsOfCall()
    {
        var output = await RunAsync("Echo");

        Assert.Contains("Unary\n  received hello\n", output);
        Assert.Contains("Server streaming\n  received hello\n  received hello\n  received hello\n", output);
        Assert.Contains("Client streaming\n  sending one\n  sending two\n  sending three\n  received one two three\n", output);
        Assert.Contains("  received ping, ping\n", output);
        Assert.EndsWith("  received pong, pong\n", output);
    }

    [Fact]
    public async Task ConcurrentCalls_Runs_ShowsWhereCallsWaitAndWhereTheyFail()
    {
        var output = await RunAsync("ConcurrentCalls");

        Assert.Contains("over one connection\n  Ok: 5000\n", output);
        var most = MostCalls().Matches(output).Select(static m => Number(m, "calls")).ToList();
        Assert.InRange(most[0], 100, 1024);
        Assert.InRange(most[1], 1025, 1500);
        Assert.Matches(@"over four connections\n(  Ok: \d+\n  ResourceExhausted: \d+|  ResourceExhausted: \d+\n  Ok: \d+)\n", output);

        // An unread stream may have 1 MiB on its way, which is 16 blocks.
        Assert.InRange(Number(Produced().Match(output), "blocks"), 20, 100);
    }

    [Fact]
    public async Task Telemetry_Runs_DevicesGetAnswersAndTheServerSumsUp()
    {
        var output = await RunAsync("Telemetry");

        foreach (var device in new[] { "pump", "motor", "heater" })
        {
            Assert.Contains($"{device}: fan on\n", output);
            Assert.Contains($"{device}: 60 readings, ", output);
        }
    }

    [Fact]
    public void Readme_ListsEverySample()
    {
        var samples = new DirectoryInfo(Path.Combine(Repository.Root, "samples"));
        var index = File.ReadAllText(Path.Combine(samples.FullName, "README.md"));

        Assert.All(samples.GetDirectories(), sample => Assert.Contains($"| [{sample.Name}](", index, StringComparison.Ordinal));
    }

    /// <summary>Runs a sample that ends by itself, at a free port.</summary>
    private static async Task<string> RunAsync(string name)
    {
        using var sample = SampleProcess.Start(name, $"--RpcNet:Listen:Address=127.0.0.1:{Ports.Find()}");
        return await sample.FinishAsync();
    }

    private static int Number(Match match, string group) => int.Parse(match.Groups[group].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"The server had (?<calls>\d+) of them")]
    private static partial Regex MostCalls();

    [GeneratedRegex(@"the server has produced (?<blocks>\d+)")]
    private static partial Regex Produced();
}
