using System.Globalization;
using System.Net;

namespace RpcNet.Hosts.Tests.Bed;

/// <summary>
/// A cluster of real processes, each on a host of its own, with a name server and certificates from a company's authority. It plays
/// Kubernetes: pods get the environment of deploy/kubernetes. Every pod calls the others all the time.
/// </summary>
internal sealed class TestBed : IAsyncDisposable
{
    /// <summary>The service of the manifest.</summary>
    private const string Orders = "orders";

    /// <summary>For what takes seconds on an idle machine.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    private static int s_beds;

    private readonly string _folder;
    private readonly CertificateStyle _certificates;
    private readonly CertificateAuthority _authority = new("Example");
    private readonly List<Pod> _pods = [];
    private readonly List<(Pod Pod, Calls Calls)> _ended = [];
    private NameServer? _names;
    private int _hosts;

    private TestBed(string folder, CertificateStyle certificates, HostNetwork network)
    {
        _folder = folder;
        _certificates = certificates;
        Network = network;
    }

    public HostNetwork Network { get; }

    /// <summary>The pods that run.</summary>
    public IReadOnlyList<Pod> Pods => _pods;

    /// <summary>Makes a network with a name server and no pods; skips or fails the test where that's impossible.</summary>
    public static async Task<TestBed> CreateAsync(
        IpVersions versions = IpVersions.V4, CertificateStyle certificates = CertificateStyle.IntermediateWithNames)
    {
        await Requirements.CheckAsync();
        var prefix = $"{NetworkNamespace.OwnPrefix}{Interlocked.Increment(ref s_beds).ToString(CultureInfo.InvariantCulture)}-";
        var folder = Path.Combine(Requirements.Folder, prefix.TrimEnd('-'));
        Directory.CreateDirectory(folder);
        var bed = new TestBed(folder, certificates, await HostNetwork.CreateAsync(prefix, versions));
        try
        {
            bed._names = await NameServer.StartAsync(bed.Network, folder);
        }
        catch
        {
            await bed.DisposeAsync();
            throw;
        }

        return bed;
    }

    /// <summary>Starts a pod on a new host and publishes its address.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="address">The end of its address; 0 for one that no pod had before.</param>
    /// <param name="service">Its service, which has the same manifest under another name and certificates from the same authority.</param>
    /// <param name="settings">Further environment variables; they win over the manifest's.</param>
    /// <param name="program">The program, if not the one of the working tree.</param>
    /// <param name="advertisesPort">Adds a port to the advertised address, which versions 0.1 and 0.2 need.</param>
    public async Task<Pod> StartAsync(
        string name, int address = 0, string service = Orders, IReadOnlyDictionary<string, string>? settings = null, string? program = null,
        bool advertisesPort = false)
    {
        var tls = Path.Combine(_folder, $"{service}-tls");
        if (!Directory.Exists(tls))
        {
            _authority.Issue(tls, _certificates, service, $"{service}.{NameServer.Domain}");
        }

        var host = await Network.AddAsync(name, address == 0 ? ++_hosts : address);
        var folder = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.Combine(folder, "etc"));
        await File.WriteAllTextAsync(Path.Combine(folder, "etc", "hosts"), $"127.0.0.1 localhost\n::1 localhost\n{host.Address} {name}\n");
        await File.WriteAllTextAsync(Path.Combine(folder, "etc", "nsswitch.conf"), "passwd: files\ngroup: files\nhosts: files dns\n");
        await File.WriteAllTextAsync(
            Path.Combine(folder, "etc", "resolv.conf"),
            $"nameserver {Network.RouterAddresses[0]}\nsearch {NameServer.Domain} svc.cluster.local cluster.local\noptions ndots:5\n");

        var environment = KubernetesManifest.Environment(
            new Dictionary<string, string> { ["metadata.name"] = name, ["status.podIP"] = $"{host.Address}" },
            new Dictionary<string, string> { ["tls"] = tls, ["trust"] = tls });
        foreach (var key in environment.Where(static v => v.Value == Orders || v.Value.StartsWith($"{Orders}:", StringComparison.Ordinal)).Select(static v => v.Key).ToList())
        {
            environment[key] = service + environment[key][Orders.Length..];
        }

        environment["ASPNETCORE_HTTP_PORTS"] = "8080";
        environment["Logging__LogLevel__Microsoft"] = "Warning";
        environment["Logging__LogLevel__Microsoft.Extensions.Diagnostics.HealthChecks"] = "None";
        environment["DOTNET_ENVIRONMENT"] = "Production";
        if (advertisesPort)
        {
            environment["RpcNet__Cluster__AdvertiseAddress"] = $"{new IPEndPoint(host.Address, 0)}";
        }

        foreach (var (key, value) in settings ?? new Dictionary<string, string>())
        {
            environment[key] = value;
        }

        var pod = Pod.Start(host, program ?? Pod.Program, folder, environment);
        lock (_pods)
        {
            _pods.Add(pod);
        }

        _names!.Add(service, host);
        return pod;
    }

    /// <summary>Starts pods one after the other, each when the last one is ready, as a StatefulSet does, and waits until all see all.</summary>
    public async Task StartInOrderAsync(int count, int from = 0, IReadOnlyDictionary<string, string>? settings = null)
    {
        for (var i = from; i < from + count; i++)
        {
            await WaitReadyAsync(await StartAsync($"{Orders}-{i}", settings: settings));
        }

        await WaitForViewAsync(Pods);
    }

    /// <summary>Waits for a pod's readiness probe.</summary>
    public static Task WaitReadyAsync(Pod pod) => Eventually.NothingMissing(pod.FindUnreadyAsync, Limit);

    /// <summary>Ends a pod as Kubernetes does: SIGTERM first; its address goes with it.</summary>
    public async Task DeleteAsync(Pod pod)
    {
        _pods.Remove(pod);
        await using (pod)
        {
            _ended.Add((pod, await pod.StopAsync()));
        }

        _names!.Remove(pod.Host);
        await Network.RemoveAsync(pod.Host);
    }

    /// <summary>A pod's machine loses its power.</summary>
    public async Task DestroyAsync(Pod pod)
    {
        _pods.Remove(pod);
        await Network.RemoveAsync(pod.Host);
        await pod.DisposeAsync();
        _names!.Remove(pod.Host);
    }

    /// <summary>Waits until each of these pods sees exactly these, and has the quorum or not; null accepts both.</summary>
    public static Task<TimeSpan> WaitForViewAsync(IReadOnlyCollection<Pod> pods, bool? hasQuorum = true)
    {
        var expected = string.Join(' ', pods.Select(static p => p.Name).Order(StringComparer.Ordinal));
        return Eventually.NothingMissing(
            async () =>
            {
                foreach (var pod in pods)
                {
                    var view = await pod.GetViewAsync();
                    var seen = string.Join(' ', view.Ids.Order(StringComparer.Ordinal));
                    if (seen != expected || view.HasQuorum != (hasQuorum ?? view.HasQuorum))
                    {
                        return $"{pod.Name} sees {seen} (quorum: {view.HasQuorum}) instead of {expected} (quorum: {hasQuorum}).";
                    }
                }

                return null;
            },
            Limit);
    }

    /// <summary>Waits until each pod has had this many more answers.</summary>
    public Task WaitForCallsAsync(int count) => WaitForCallsAsync(_pods, count);

    /// <summary>Waits until each of these pods has had this many more answers, of which 20 come a second.</summary>
    public static async Task WaitForCallsAsync(IReadOnlyCollection<Pod> pods, int count)
    {
        var answered = new Dictionary<Pod, long>();
        foreach (var pod in pods)
        {
            answered[pod] = (await pod.GetCallsAsync()).Answered;
        }

        foreach (var (pod, before) in answered)
        {
            await Eventually.NothingMissing(
                async () => (await pod.GetCallsAsync()).Answered - before is var more && more >= count ? null : $"{pod.Name} had {more} of {count} answers.", Limit);
        }
    }

    /// <summary>Waits until each pod has had answers from every pod. New ones get few calls at first.</summary>
    public async Task WaitForAnswersFromAllAsync()
    {
        foreach (var pod in _pods)
        {
            await Eventually.NothingMissing(
                async () => _pods.Select(static p => p.Name).Except((await pod.GetCallsAsync()).AnsweredBy.Keys).FirstOrDefault() is { } silent
                    ? $"{pod.Name} had no answer from {silent}."
                    : null,
                Limit);
        }
    }

    /// <summary>No caller saw an error, on any pod at any time, those that have ended included.</summary>
    /// <param name="except">The errors that are to be expected.</param>
    public async Task AssertNoFailuresAsync(Func<Pod, Failure, bool>? except = null)
    {
        var calls = new List<(Pod Pod, Calls Calls)>(_ended);
        foreach (var pod in _pods)
        {
            calls.Add((pod, await pod.GetCallsAsync()));
        }

        var all = calls.SelectMany(static c => c.Calls.Failures.Select(f => (c.Pod, Failure: f))).OrderBy(static f => f.Failure.At).ToList();
        TestContext.Current.TestOutputHelper?.WriteLine($"{calls.Sum(static c => c.Calls.Answered)} calls answered, {all.Count} failed");
        var unexpected = all.Where(f => except?.Invoke(f.Pod, f.Failure) != true).ToList();
        Assert.True(
            unexpected.Count == 0,
            $"{unexpected.Count} calls failed (logs: {_folder}):\n{string.Join('\n', unexpected.Take(40).Select(static f => $"{f.Pod.Name}: {f.Failure}"))}");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var pod in _pods)
        {
            await pod.DisposeAsync();
        }

        if (_names is not null)
        {
            await _names.DisposeAsync();
        }

        await Network.DisposeAsync();
        _authority.Dispose();
    }
}
