using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Server;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>A bad edit of a real file keeps the old values and says so. The next good edit applies.</summary>
[Tier(Tier.CI)]
public sealed class BadEditTests : IDisposable
{
    private const string Good = """
        { "RpcNet": {
          "AcceptedAgents": { "AllowedTags": { "acme-1": "gpu" }, "MaxAgents": 9 },
          "Server": { "ConcurrencyLimits": { "a/*": { "MaxCalls": 3 } } } } }
        """;

    private readonly LogCollector _log = new();
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    private string FilePath => Path.Combine(_folder, "customers.json");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory(Timeout = 60_000)]
    [InlineData("9 },", "9 }", "customers.json isn't valid JSON in line 3", false)]
    [InlineData("9 },", "9 }", "customers.json isn't valid JSON in line 3", true)]
    [InlineData(Good, null, "customers.json is missing", false)]
    [InlineData(": 3", ": 0", "MaxCalls", false)]
    [InlineData(": 9", ": 13", "Unlucky", false)]
    [TierData(Tier.Nightly, Good, "", "isn't valid JSON", false)]
    [TierData(Tier.Nightly, "\"gpu\"", "\"gpu\", \"ACME-1\": \"\"", "twice", false)]
    [TierData(Tier.Nightly, "\"gpu\"", "[\"gpu\"]", "acme-1", false)]
    [TierData(Tier.Nightly, "\"gpu\"", "\"gpu zone\"", "acme-1", false)]
    [TierData(Tier.Nightly, "AllowedTags", "AllowedTag", "AllowedTag", false)]
    [TierData(Tier.Nightly, ": 3", ": \"many\"", "MaxCalls", false)]
    [TierData(Tier.Nightly, "MaxCalls", "MaxWaiting", "MaxCalls", false)]
    [TierData(Tier.Nightly, "a/*", "b/*", "no such method", false)]
    public async Task Edit_WithAMistake_ChangesNothing(string right, string? wrong, string reason, bool applicationIgnoresIt)
    {
        await File.WriteAllTextAsync(FilePath, Good);
        await using var host = await RpcTestHost.StartAsync(builder =>
        {
            builder.Configuration.SetFileLoadExceptionHandler(failure => failure.Ignore = applicationIgnoresIt);
            builder.Configuration.AddJsonFile(FilePath, optional: false, reloadOnChange: true);
            builder.Logging.AddProvider(_log);
            builder.Services.AddRpcNet().MapUnary<int, int>("a/Run", RunAsync).AcceptAgents(static options =>
            {
                if (options.MaxAgents == 13)
                {
                    throw new FormatException("Unlucky.");
                }
            });
        });
        var load = host.Services.GetRequiredService<RpcServer>().Services.Methods.Single(static m => !m.IsBuiltIn).Load;
        var agents = host.Services.GetRequiredService<AcceptedAgentsSetting>();

        if (wrong is null)
        {
            File.Delete(FilePath);
        }
        else
        {
            await File.WriteAllTextAsync(FilePath, Good.Replace(right, wrong, StringComparison.Ordinal));
        }

        await Eventually.True(() => _log.Entries.Any(e => e.Id.Id == 2024 && e.Text.Contains(reason, StringComparison.Ordinal)));
        Assert.Equal((3, "acme-1"), (load.Slots, agents.Current.Keys.Single()));

        await File.WriteAllTextAsync(FilePath, """{ "RpcNet": { "AcceptedAgents": { "AllowedTags": { "acme-2": "gpu" } } } }""");
        await Eventually.True(() => agents.Current.Keys.Contains("acme-2"));
        Assert.Equal(7, load.Slots);
        Assert.False(_log.Has(2026));
    }

    [RpcConcurrencyLimit(7)]
    private static ValueTask<int> RunAsync(int number, RpcCallContext context, CancellationToken token) => new(number);
}
