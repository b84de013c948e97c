using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Cluster.Agents;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Admin;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;
using RpcNet.Hosting.Tests.Documentation;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Telemetry;

/// <summary>No metric has a label that grows without bound.</summary>
[Collection(typeof(OwnListeners))]
public sealed class LabelLimitTests : IDisposable
{
    /// <summary>OpenTelemetry's default for one metric.</summary>
    private const int MaxSeries = 2000;

    private const string AgentRole = "remote";

    /// <summary>Labels whose values come from a list in RpcNet's code.</summary>
    private static readonly string[] Enumerations =
    [
        "rpc.system.name", "rpc.response.status_code", "error.type", "rpcnet.refused", "rpcnet.wait.side", "rpcnet.wait.outcome",
        "network.transport", "rpcnet.quic.failure", "rpcnet.state", "rpcnet.certificate.use",
    ];

    /// <summary>The process's own name, and the names of what the application has set up in it.</summary>
    private static readonly string[] OwnNames = ["rpcnet.node", "rpcnet.singleton", "rpcnet.topic", "rpcnet.batch.name"];

    private readonly ConcurrentDictionary<Label, double> _seen = new();
    private readonly MeterListener _listener = new();

    public LabelLimitTests()
    {
        EmptyLimits();
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name.Split('.')[0] == "RpcNet")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.Start();
    }

    public void Dispose()
    {
        _listener.Dispose();
        EmptyLimits();
    }

    [Fact]
    public async Task Labels_WhileWorkersAgentsAndTargetsAreReplaced_StopGrowing()
    {
        await using var deployment = await Deployment.StartAsync(workers: 0);
        deployment.AgentRoles = [AgentRole];
        await RunGenerationAsync(deployment);
        var before = _seen.Keys.ToHashSet();

        // This stands for the thousands of generations in between.
        FillLimits();
        await RunGenerationAsync(deployment);

        var added = _seen.Keys.Except(before).Where(static l => !Enumerations.Contains(l.Key) && !OwnNames.Contains(l.Key)).ToList();
        Assert.Empty(added.FindAll(static l => l.Value != LabelLimit.Other));

        // Each other label has reached its limit, so a new label needs a limit and a case here. A port goes with its address.
        var open = Instruments.All.Concat(Instruments.Batching).SelectMany(static i => i.Attributes.Concat(i.Optional))
            .Except([.. Enumerations, .. OwnNames, "server.port"]);
        Assert.Equal(open.Order(), added.Select(static l => l.Key).Distinct().Order());
    }

    [Fact]
    public async Task ServerAddress_OfATargetWithSeveralWorkers_IsTheTarget()
    {
        await using var deployment = await Deployment.StartAsync(workers: 2);
        var client = deployment.Client(TargetKind.Cluster);

        await deployment.RepeatAsync(4, _ => client.RunAsync(new Job()));

        var servers = _seen.Keys.Where(static l => l.Key.StartsWith("server.", StringComparison.Ordinal));
        Assert.Equal([new Label("rpc.client.call.duration", "server.address", "cluster:tier=jobs")], servers);
    }

    [Fact]
    public void Agents_BeyondTheLimit_ReportTheMostUrgentValue()
    {
        var now = DateTimeOffset.UtcNow;
        var permissions = new AgentPermissions(new Dictionary<string, string>(), maxAgents: 10);
        var roster = new AgentRoster("hub", permissions);
        AgentInfo[] agents = [Agent("lost", days: 9), Agent("late", days: 30), Agent("soon", days: 2), Agent("later", days: 60)];
        roster.Update(agents, new HashSet<string>(), permissions, now);
        roster.Update(agents[1..], new HashSet<string>(), permissions, now);
        roster.Update(agents[1..], new HashSet<string>(), permissions, now.AddMinutes(1));
        FillLimits();

        AgentMetrics.Add(roster, "hub", new FakeTimeProvider(now));
        _listener.RecordObservableInstruments();
        AgentMetrics.Remove(roster);

        Assert.Equal(1, _seen[new("rpcnet.agent.missing", "rpcnet.agent", LabelLimit.Other)]);
        Assert.Equal(2 * 86_400, _seen[new("rpcnet.agent.certificate.time_to_expiry", "rpcnet.agent", LabelLimit.Other)]);

        AgentInfo Agent(string name, int days) => new(name, name, "hub", null, now, []) { CertificateExpires = now.AddDays(days) };
    }

    /// <summary>Runs a worker, an agent and a certificate with new names, and calls a new target and a new method.</summary>
    private async Task RunGenerationAsync(Deployment deployment)
    {
        var worker = await deployment.StartAsync(deployment.Add(Deployment.Role));
        var agent = await deployment.StartAsync(deployment.Add(AgentRole));
        await deployment.AdvanceAsync(5);
        string[] targets = [deployment.Target(TargetKind.Cluster), $"{worker.Node.Address}", $"agents:name={agent.Name}"];
        foreach (var target in targets)
        {
            var channel = deployment.Channel(target);
            await deployment.RunAsync(() => channel.CreateClient<IJobs>().RunAsync(new Job()));
            await deployment.FaultAsync(() => channel.CallAsync<int, int>($"{worker.Name}/Unknown", 1).AsTask());
        }

        var waits = new RpcCallOptions { WaitForReady = true, Timeout = TimeSpan.FromSeconds(1) };
        var nobody = deployment.Channel("cluster:tier=nobody");
        await deployment.FaultAsync(() => nobody.CallAsync<int, int>($"{worker.Name}/Wait", 1, options: waits).AsTask());

        using var folder = new TempFolder();
        await using (await LoadCertificateAsync(folder, worker.Name))
        {
            _listener.RecordObservableInstruments();
        }

        await deployment.RemoveAsync(agent);
        await deployment.RemoveAsync(worker);
    }

    private static async Task<RpcCertificates> LoadCertificateAsync(TempFolder folder, string subject)
    {
        CompanyAuthority.Create().Issue(folder.Path, subject);
        var options = new RpcNetOptions { Certificates = { Path = "tls.crt", KeyPath = "tls.key" } };
        var settings = new RpcNetSettings(() => options, _ => new(), new RpcNetRegistration { HasServer = true });
        var environment = new HostingEnvironment { EnvironmentName = "Production", ContentRootPath = folder.Path };
        var certificates = new RpcCertificates(settings, environment, TimeProvider.System, NullLoggerFactory.Instance);
        await certificates.LoadAsync(serves: true, member: false, TestContext.Current.CancellationToken);
        return certificates;
    }

    private static IEnumerable<LabelLimit> FindLimits() => EventIdsTests.Libraries
        .SelectMany(static library => library.GetTypes())
        .SelectMany(static type => type.GetFields(BindingFlags.Static | BindingFlags.NonPublic))
        .Where(static field => field.FieldType == typeof(LabelLimit))
        .Select(static field => (LabelLimit)field.GetValue(null)!);

    private static void FillLimits()
    {
        foreach (var limit in FindLimits())
        {
            var values = Enumerable.Range(0, MaxSeries).Select(i => limit.Apply($"filler-{i}")).ToHashSet();
            Assert.Contains(LabelLimit.Other, values);
            Assert.Equal("filler-0", limit.Apply("filler-0"));
        }
    }

    /// <summary>The limits belong to the process, and other tests need their room.</summary>
    private static void EmptyLimits()
    {
        const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
        foreach (var limit in FindLimits())
        {
            ((IDictionary)typeof(LabelLimit).GetField("_known", Private)!.GetValue(limit)!).Clear();
            typeof(LabelLimit).GetField("_isFull", Private)!.SetValue(limit, false);
        }
    }

    private void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        foreach (var tag in tags)
        {
            _seen[new Label(instrument.Name, tag.Key, $"{tag.Value}")] = value;
        }
    }

    private sealed record Label(string Instrument, string Key, string Value);
}
