using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Cluster;
using RpcNet.Compatibility.Tests.Version01.Support;
using RpcNet.Hosting;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Compatibility.Tests.Version01;

/// <summary>Each key in the schema of 0.1 either has an effect or is named in one warning.</summary>
public sealed partial class SettingsTests
{
    private const string Server = "Servers:x:Address=127.0.0.1:2";
    private const string Needed = $"{Server} Clients:x:Target=a:1";
    private const string FormerNeeded = "Servers:x:Listen:Address=127.0.0.1:2 Clients:x:Address=a:1";

    [Fact]
    public async Task EveryKey_HasAnEffectOrOneWarning()
    {
        var keys = ListKeys(JsonNode.Parse(await Sources.ReadAsync("appsettings.schema.json"))!["properties"]!["RpcNet"]!, "").ToList();
        var current = ListKeys(JsonNode.Parse(File.ReadAllText(Path.Combine(Repository.Root, "appsettings.schema.json")))!["properties"]!["RpcNet"]!, "");
        var former = keys.ExceptBy(current.Select(static k => k.Key), static k => k.Key).ToList();
        Assert.True(former.Count > 150, $"Only {former.Count} keys were found.");
        var wrong = new List<string>();
        foreach (var (key, schema) in former)
        {
            var given = $"{FormerNeeded} {GetCompanions(key)}";
            await using var without = new Setup(given);
            await using var with = new Setup($"{given} {key.ToUpperInvariant().Replace(":X:", ":x:", StringComparison.Ordinal)}={ChooseValue(key, schema)}");
            var hasEffect = with.Describe() != without.Describe();
            var isNamed = !hasEffect && with.GetWarnings() is [var only] && only.EndsWith($": RpcNet:{key}", StringComparison.OrdinalIgnoreCase);
            if (!hasEffect && (!isNamed || RestrictsAccess().IsMatch(key)))
            {
                wrong.Add(key);
            }
        }

        Assert.Equal("", string.Join(' ', wrong));
    }

    [Fact]
    public async Task AllDefaults_AtOnce_AreAcceptedWithOneWarning()
    {
        var keys = ListKeys(JsonNode.Parse(await Sources.ReadAsync("appsettings.schema.json"))!["properties"]!["RpcNet"]!, "");
        var defaults = keys.Where(static k => !k.Key.Contains("Names:", StringComparison.Ordinal) && k.Key != "Listen:Address" && k.Schema["default"] is JsonValue);
        await using var setup = new Setup($"{string.Join(' ', defaults.Select(static k => $"{k.Key}={k.Schema["default"]}"))} {FormerNeeded}");
        Assert.Contains("RpcNet:Cluster:Phi:Threshold, ", Assert.Single(setup.GetWarnings()));
    }

    [Theory]
    [InlineData("Server:Limits:MessageBytes=2000 Server:Limits:MetadataBytes=3000", "Server:MaxMessageBytes=2000 Server:MaxMetadataBytes=3000")]
    [InlineData("Compression:Algorithm=Brotli", "Compression=Brotli")]
    [InlineData("Transport:Ngtcp2:IoThreads=2 Transport:Ngtcp2:CongestionControl=Bbr", "Transport:IoThreads=2 Transport:CongestionControl=Bbr")]
    [InlineData("Certificates:PfxPath=a.pfx Certificates:Names:n:PfxPath=b.pfx", "Certificates:Path=a.pfx Certificates:Names:n:Path=b.pfx")]
    [InlineData("Certificates:Store:Subject=a Certificates:Store:Thumbprint=ab", "Certificates:Subject=a Certificates:Thumbprint=ab")]
    [InlineData("Cluster:Partition:Quorum=Static Cluster:Partition:StaticQuorum=3", "Cluster:Quorum=Static Cluster:StaticQuorum=3")]
    [InlineData("Cluster:Partition:Enabled=false Cluster:Partition:Quorum=Static", "Cluster:Quorum=None")]
    [InlineData("Cluster:Workers:Strategy=Random Cluster:Workers:MaxCallsPerWorker=7", "Cluster:Balancing:Strategy=Random Cluster:Balancing:MaxCallsPerServer=7")]
    [InlineData("Cluster:Workers:SlowStart=0:0:1 Cluster:Workers:Outliers:ConsecutiveFailures=9", "Cluster:Balancing:SlowStart=0:0:1 Cluster:Balancing:FailuresBeforeEjection=9")]
    [InlineData("Cluster:Workers:Outliers:Enabled=false Cluster:Workers:Outliers:ConsecutiveFailures=9", "Cluster:Balancing:FailuresBeforeEjection=0")]
    [InlineData("Cluster:Workers:Outliers:BaseEjectionTime=1:0:0", "Cluster:Balancing:EjectionTime=0:5:0")]
    [InlineData("Cluster:Load:Capacity=2.5", "Cluster:Tags:capacity=2.5")]
    [InlineData("Clients:x:Cluster:MaxAttempts=2 Clients:x:Cluster:RetryBudget=0.5", "Clients:x:Retries:MaxAttempts=2 Clients:x:Retries:Budget=0.5")]
    [InlineData("Clients:x:Cluster:HedgingDelay=0:0:1 Clients:x:Cluster:HedgingPercentile=0.9", "Clients:x:Retries:HedgingDelay=0:0:1 Clients:x:Retries:HedgingPercentile=0.9")]
    [InlineData("Server:Limits:MessageBytes=2000 Server:MaxMessageBytes=2000 Certificates:PfxPath= Cluster:Phi=", "Server:MaxMessageBytes=2000")]
    public async Task Key_WithASuccessor_DoesTheSame(string former, string current)
    {
        await using var one = new Setup($"{Needed} {former}");
        await using var other = new Setup($"{Needed} {current}");
        Assert.Equal(other.Describe(), one.Describe());
    }

    [Fact]
    public async Task Code_DoesTheSameAsTheKeys()
    {
        await using var keys = new Setup(
            "Director=d:1 Clients:x:Cluster:Tags=gpu Clients:x:Cluster:MaxAttempts=2 Clients:x:Cluster:DefaultTimeout=0:0:9 Server:Limits:MessageBytes=2000 "
            + "Server:Limits:CallsPerConnection=5 Servers:x:Listen:Address=127.0.0.1:2 Servers:x:Server:Limits:MetadataBytes=2000 Servers:x:Certificates:PfxPath=x "
            + "Certificates:Store:Subject=a Certificates:Store:Name=Mine Certificates:Cluster:PfxPath=m Transport:Ngtcp2:Retry=Always Cluster:MaxMembers=9 "
            + "Cluster:Workers:Filter=a Cluster:Workers:Strategy=Random Cluster:Workers:Outliers:Enabled=false Cluster:Partition:Quorum=None Cluster:Load:Capacity=2");
        await using var code = new Setup("", static services => services.Configure<RpcNetOptions>(static o =>
        {
            o.Director = "d:1";
            o.Clients["x"] = new RpcClientOptions { Cluster = new ClusterClientOptions { Tags = "gpu", MaxAttempts = 2 } };
            o.Clients["x"].Cluster.DefaultTimeout = TimeSpan.FromSeconds(9);
            o.Server.Limits = new RpcNetLimitsOptions { MessageBytes = 2000, CallsPerConnection = 5, Lanes = 3 };
            o.Servers["x"].Listen.Address = "127.0.0.1:2";
            o.Servers["x"].Server.Limits.MetadataBytes = 2000;
            o.Servers["x"].Certificates.PfxPath = "x";
            (o.Certificates.Store.Subject, o.Certificates.Store.Name) = ("a", "Mine");
            o.Certificates.Cluster.PfxPath = "m";
            o.Transport.Ngtcp2.Retry = Ngtcp2RetryPolicy.Always;
            o.Cluster.MaxMembers = 9;
            o.Cluster.Workers = new WorkerRegistryOptions { Filter = "a", Strategy = LoadBalancingStrategy.Random, Outliers = { Enabled = false } };
            o.Cluster.Partition.Quorum = QuorumRule.None;
            o.Cluster.Load.Capacity = 2;
            o.Cluster.Phi.Threshold = 12;
            o.Cluster.ProbeInterval *= 2;
        }));
        Assert.Equal(keys.Describe(), code.Describe());
    }

    [Theory]
    [InlineData("Clients:x:Address=a:1 Director=d:1", "a:1")]
    [InlineData("Clients:x:Target=a:1 Director=d:1", "a:1")]
    [InlineData("Clients:x:Target=a:1 Clients:x:Address=a:1", "a:1")]
    [InlineData("Director=d:1", "director:d:1")]
    [InlineData("Director=d:1 Clients:x:Director=e:1 Clients:x:Cluster:Tags=gpu", "director:e:1?gpu")]
    [InlineData("Director=d:1 Clients:x:Cluster:Tags=role=worker", "cluster:role=worker")]
    [InlineData("Clients:x:Cluster:Tags=gpu", "cluster:role=worker,gpu")]
    [InlineData("Clients:x:Cluster:Tags=gpu Cluster:Workers:Filter=", "cluster:gpu")]
    public async Task Target_IsComposed(string settings, string target)
    {
        await using var setup = new Setup($"{Server} {settings}");
        Assert.Equal(target, setup.Client.Target);
    }

    [Theory]
    [InlineData("Cluster:Phi:Treshold=3", "RpcNet:Cluster:Phi is not a setting")]
    [InlineData("Server:Limits:MessageBytes=much", "RpcNet:Server:Limits:MessageBytes = 'much': must be a whole number")]
    [InlineData("Server:Limits:MessageBytes=2000 Server:MaxMessageBytes=9000", "RpcNet:Server:Limits:MessageBytes and RpcNet:Server:MaxMessageBytes are both set")]
    [InlineData("Server:Limits:CallsPerConnection=0", "RpcNet:Server:Limits:CallsPerConnection = '0': must be")]
    [InlineData("Servers:x:Server:MaxConcurrentCalls=0", "RpcNet:Servers:x:Server:MaxConcurrentCalls = '0': must be")]
    [InlineData("Servers:y:Listen:Address=a:1", "RpcNet:Servers:y: this application has no such server")]
    [InlineData("Cluster:MaxMembers=1", "RpcNet:Cluster:MaxMembers = '1': must be")]
    [InlineData("Cluster:Workers:Filter=a=(", "RpcNet:Cluster:Workers:Filter = 'a=(':")]
    [InlineData("Clients:x:Cluster:Tags=gpu", "RpcNet:Clients:x: Target is set together with")]
    [InlineData("Clients:x:Address=b:1", "RpcNet:Clients:x: Target is set together with")]
    [InlineData("Clients:x:Target= Clients:x:Address=b:1 Clients:x:Director=d:1", "RpcNet:Clients:x: Address is set together with")]
    [InlineData("Certificates:Names:n:Path=n Clients:x:Certificate=n Clients:x:Certificate:TrustedCaPath=c", "RpcNet:Clients:x:Certificate = 'n': contradicts")]
    [InlineData("Certificates:Names:n:Path=n Servers:x:Certificate=n Servers:x:Certificates:TrustedCaPath=c", "RpcNet:Servers:x:Certificate = 'n': contradicts")]
    [InlineData("Certificates:Names:n:Path=n Certificates:Client=n Certificates:Client:Path=c", "RpcNet:Certificates:Client = 'n': contradicts")]
    [InlineData("Certificates:Cluster:KeyPath=k", "RpcNet:Certificates:Cluster:KeyPath = 'k': needs")]
    public async Task Key_WrongOrContradicted_IsNamed(string settings, string expected)
    {
        await using var setup = new Setup($"{Needed} {settings}");
        Assert.StartsWith(expected, Assert.Single(Assert.Throws<OptionsValidationException>(setup.Describe).Failures));
    }

    [Theory]
    [InlineData("Retry=Always")]
    [InlineData("SessionTickets=false")]
    public async Task Restriction_ThatTheEngineLacks_StopsTheHost(string setting)
    {
        await using var setup = new Setup($"{Needed} Transport:Engine=Tcp Transport:Ngtcp2:{setting}");
        Assert.StartsWith($"RpcNet:Transport:Ngtcp2:{setting.Split('=')[0]} = ", Assert.Throws<RpcNetStartupException>(setup.GetWarnings).Message);
    }

    [Fact]
    public async Task Tags_WithinARaisedLimit_AreAccepted()
    {
        var tag = $"Cluster:Tags:long={new string('a', 1000)}";
        await using var usual = new Setup($"{Needed} {tag}");
        await using var raised = new Setup($"{Needed} {tag} Cluster:MaxTagBytes=2000 Cluster:MaxMessageBytes=3000");
        Assert.Contains("may take 512", Assert.Throws<OptionsValidationException>(usual.Describe).Message);
        Assert.Equal(1000, raised.Options.Cluster.Tags["long"].Length);
    }

    private static IEnumerable<(string Key, JsonNode Schema)> ListKeys(JsonNode schema, string path) =>
        schema["properties"] is JsonObject keys ? keys.SelectMany(key => ListKeys(key.Value!, $"{path}{key.Key}:"))
        : schema["additionalProperties"] is JsonObject element && element["properties"] is not null ? ListKeys(element, $"{path}x:")
        : [(path.TrimEnd(':'), schema)];

    /// <summary>Returns what a key needed beside it in 0.1.</summary>
    private static string GetCompanions(string key) => key.Split(':') switch
    {
        ["Clients", _, "Director"] or ["Clients", _, "Cluster", "Tags"] => "Clients:x:Address= Director=d:1",
        [.. var section, "KeyPath" or "Password"] => $"{string.Join(':', section)}:Path=file",
        [.. var section, "Store", "Location" or "Name"] => $"{string.Join(':', section)}:Store:Subject=a",
        ["Cluster", "MaxTagBytes"] => "Cluster:MaxMessageBytes=2000",
        _ => "",
    };

    /// <summary>Returns a value that 0.1 accepted and that isn't its default.</summary>
    private static string ChooseValue(string key, JsonNode schema) => (schema["enum"], $"{schema["default"]}", $"{schema["type"]}") switch
    {
        (JsonArray values, var usual, _) => $"{values.Last(value => $"{value}" != usual)}",
        (_, "true", _) => "false",
        (_, "false", _) => "true",
        (_, var usual, _) when int.TryParse(usual, out var number) => $"{number + 1}",
        (_, _, var type) when type.Contains("number", StringComparison.Ordinal) => "0.75",
        _ when schema["pattern"] is not null => "00:00:03.5",
        _ => key.EndsWith("Address", StringComparison.Ordinal) || key.EndsWith("Director", StringComparison.Ordinal) ? "127.0.0.1:3" : "text",
    };

    [GeneratedRegex("Certificates?:(?!ReloadInterval)|Filter|Tags|MaxMembers|MessageBytes|MetadataBytes|CallsPerConnection|MaxConcurrentCalls|DetailedErrors|Ngtcp2:(Retry|SessionTickets)")]
    private static partial Regex RestrictsAccess();
}
