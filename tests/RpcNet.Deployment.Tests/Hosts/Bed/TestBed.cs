using System.Globalization;
using System.Net;

namespace RpcNet.Deployment.Tests.Hosts.Bed;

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

    private readonly CertificateStyle _certificates;
    private readonly CertificateAuthority _authority = new("Example");
    private readonly List<Pod> _pods = [];
    private readonly List<(Pod Pod, Calls Calls)> _ended = [];
    private NameServer? _names;
    private int _hosts;

    private TestBed(string folder, CertificateStyle certificates, HostNetwork network)
    {
        Folder = folder;
        _certificates = certificates;
        Network = network;
    }

    public HostNetwork Network { get; }

    /// <summary>Has the logs and certificates.</summary>
    public string Folder { get; }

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
    public async Task<Pod> StartAsync(
        string name, int address = 0, string service = Orders, IReadOnlyDictionary<string, string>? settings = null, string? program = null)
    {
        var tls = IssueSecret($"{service}-tls", [service, $"{service}.{NameServer.Domain}"]);
        var host = await AddHostAsync(name, address);
        var environment = KubernetesManifest.Environment(
            KubernetesManifest.Member, KubernetesManifest.Fields(host), new Dictionary<string, string> { ["tls"] = tls, ["trust"] = tls });
        foreach (var key in environment.Where(static v => v.Value == Orders || v.Value.StartsWith($"{Orders}:", StringComparison.Ordinal)).Select(static v => v.Key).ToList())
        {
            environment[key] = service + environment[key][Orders.Length..];
        }

        foreach (var (key, value) in settings ?? new Dictionary<string, string>())
        {
            environment[key] = value;
        }

        var pod = Start(host, program ?? Pod.Program, environment);
        Publish(service, host);
        return pod;
    }

    /// <summary>Returns the folder of a secret with a certificate, which is issued at the first call.</summary>
    public string IssueSecret(string secret, string[] names, bool isForServers = true)
    {
        var folder = Path.Combine(Folder, secret);
        if (!Directory.Exists(folder))
        {
            _authority.Issue(folder, _certificates, isForServers, names);
        }

        return folder;
    }

    /// <summary>Adds a host that uses the name server. With the address 0, it gets one that no host had before.</summary>
    public async Task<NetworkHost> AddHostAsync(string name, int address = 0)
    {
        var host = await Network.AddAsync(name, address == 0 ? ++_hosts : address);
        var etc = Directory.CreateDirectory(Path.Combine(Folder, name, "etc")).FullName;
        await File.WriteAllTextAsync(Path.Combine(etc, "hosts"), $"127.0.0.1 localhost\n::1 localhost\n{host.Address} {name}\n");
        await File.WriteAllTextAsync(Path.Combine(etc, "nsswitch.conf"), "passwd: files\ngroup: files\nhosts: files dns\n");
        await File.WriteAllTextAsync(
            Path.Combine(etc, "resolv.conf"),
            $"nameserver {Network.RouterAddresses[0]}\nsearch {NameServer.Domain} svc.cluster.local cluster.local\noptions ndots:5\n");
        return host;
    }

    /// <summary>Adds a host's addresses to a service's name.</summary>
    public void Publish(string service, NetworkHost host) => _names!.Add(service, host);

    /// <summary>Starts the program in the role that an image such as "orders-web:1" has. Only the front end makes calls.</summary>
    public Pod StartImage(NetworkHost host, string image, Dictionary<string, string> environment)
    {
        var repository = image.Split(':')[0];
        environment["Image"] = repository;
        if (repository != "orders-web")
        {
            environment["Load__PerSecond"] = "0";
        }

        return Start(host, Pod.Program, environment);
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
            await WaitForAnswersAsync(pod, [.. _pods.Select(static p => p.Name)]);
        }
    }

    /// <summary>Waits until a caller has had answers from each of these node ids.</summary>
    public static Task WaitForAnswersAsync(Pod caller, params string[] ids) => Eventually.NothingMissing(
        async () => await caller.GetCallsAsync() is var calls && ids.Except(calls.AnsweredBy.Keys).FirstOrDefault() is { } silent
            ? $"{caller.Name} had no answer from {silent}. Last failure: {calls.Failures.LastOrDefault()}"
            : null,
        Limit);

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
            $"{unexpected.Count} calls failed (logs: {Folder}):\n{string.Join('\n', unexpected.Take(40).Select(static f => $"{f.Pod.Name}: {f.Failure}"))}");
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

    private Pod Start(NetworkHost host, string program, Dictionary<string, string> environment)
    {
        environment.TryAdd("ASPNETCORE_HTTP_PORTS", "8080");
        environment.TryAdd("Logging__LogLevel__Microsoft", "Warning");
        environment.TryAdd("Logging__LogLevel__Microsoft.Extensions.Diagnostics.HealthChecks", "None");
        environment.TryAdd("DOTNET_ENVIRONMENT", "Production");
        var pod = Pod.Start(host, program, Path.Combine(Folder, host.Name), environment);
        lock (_pods)
        {
            _pods.Add(pod);
        }

        return pod;
    }
}
