using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Connections;
using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.Cli.Doctor;

/// <summary>Checks everything between this process and a server, in the order in which a call needs it. Ends at the first reason for a failure.</summary>
internal sealed class Examination(string target, EndPoint endPoint, ConnectionSettings settings, TimeProvider time)
{
    /// <summary>How long a server has to answer, unless the user says more.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private const int MaxAddresses = 8;

    private readonly string _host = settings.ServerName ?? (endPoint is DnsEndPoint name ? name.Host : ((IPEndPoint)endPoint).Address.ToString());
    private readonly int _port = endPoint is DnsEndPoint dns ? dns.Port : ((IPEndPoint)endPoint).Port;

    public async IAsyncEnumerable<Finding> RunAsync([System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var hosts = new List<IHost>();
        try
        {
            foreach (var isDevelopment in ServerConnection.GetEnvironments(target, settings))
            {
                var own = isDevelopment ? settings with { Certificates = null } : settings;
                hosts.Add(await ServerConnection.CreateHostAsync(own with { Insecure = false }, isDevelopment, cancellationToken).ConfigureAwait(false));
            }

            await foreach (var finding in RunAsync(hosts, cancellationToken).ConfigureAwait(false))
            {
                yield return finding;
                if (finding is { Severity: Severity.Problem, Check: not ServerHealth.Check })
                {
                    yield break;
                }
            }
        }
        finally
        {
            foreach (var host in hosts)
            {
                await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async IAsyncEnumerable<Finding> RunAsync(List<IHost> hosts, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var transports = hosts[0].Services.GetRequiredService<IRpcTransportFactory>();
        var tcp = transports.Create(RpcTransportEngine.Tcp);
        var quic = transports.Create(RpcTransportEngine.Auto);
        var hasQuic = quic.Name != tcp.Name;
        if (!hasQuic)
        {
            var missing = OperatingSystem.IsLinux() ? Transports.Ngtcp2.Ngtcp2Transport.UnsupportedReason : SystemNetQuicTransport.UnsupportedReason;
            yield return new Finding(Severity.Note, "engine", "No QUIC library can be loaded here, so only TCP is checked.", missing);
        }

        IReadOnlyList<IPAddress> addresses = [];
        Finding? unknown = null;
        try
        {
            addresses = endPoint is DnsEndPoint name ? await tcp.ResolveAsync(name, cancellationToken).ConfigureAwait(false) : [((IPEndPoint)endPoint).Address];
        }
        catch (TransportException e)
        {
            unknown = new Finding(
                Severity.Problem,
                "name",
                $"{Capitalize(e.Message)}.",
                "Check the spelling. If it's right, this machine asks the wrong DNS server, or the name isn't in DNS yet.");
        }

        if (unknown is not null)
        {
            yield return unknown;
            yield break;
        }

        if (endPoint is DnsEndPoint)
        {
            yield return new Finding(Severity.Ok, "name", $"{_host} is {string.Join(", ", addresses)}");
        }

        var certificates = hosts.ConvertAll(static h => h.Services.GetRequiredService<IRpcCertificates>());
        var identity = certificates[0].ClientIdentity;
        var examiner = new ServerCertificate(certificates.ConvertAll(static c => c.ValidateServer), identity?.Certificate, time);
        var timeout = settings.IsTimeoutSet ? settings.Timeout : Patience;
        var results = await Task.WhenAll(addresses.Take(MaxAddresses).Select(async address =>
        {
            var server = new IPEndPoint(address, _port);
            var byQuic = hasQuic ? ConnectAsync("QUIC", quic) : null;
            var byTcp = await ConnectAsync("TCP", tcp).ConfigureAwait(false);
            return Reachability.Explain(server, byQuic is null ? null : await byQuic.ConfigureAwait(false), byTcp).ToList();

            Task<Probe> ConnectAsync(string protocol, ITransport transport) =>
                Probe.RunAsync(protocol, transport, server, _host, identity, examiner, timeout, cancellationToken);
        })).ConfigureAwait(false);

        // Clients use the addresses that work, so one of them is enough.
        var works = results.Any(static r => r.TrueForAll(static f => f.Severity != Severity.Problem));
        foreach (var finding in results.SelectMany(static r => r))
        {
            yield return works && finding.Severity == Severity.Problem ? finding with { Severity = Severity.Note } : finding;
        }

        yield return await CallAsync(cancellationToken).ConfigureAwait(false);

        // A call to a name would avoid its unhealthy servers, so each address is asked.
        var reachable = addresses.Zip(results).Where(static a => a.Second.TrueForAll(static f => f.Severity != Severity.Problem));
        var health = await Task.WhenAll(reachable.Select(a => AskForHealthAsync(a.First, cancellationToken))).ConfigureAwait(false);
        foreach (var finding in health.OfType<Finding>())
        {
            yield return finding;
        }
    }

    private async Task<Finding?> AskForHealthAsync(IPAddress address, CancellationToken cancellationToken)
    {
        var name = new IPEndPoint(address, _port).ToString();
        var own = endPoint is DnsEndPoint ? settings with { ServerName = _host } : settings;
        try
        {
            var server = await ServerConnection.OpenAsync(name, own, new ToolConsole { Error = TextWriter.Null }, cancellationToken)
                .ConfigureAwait(false);
            await using var closing = server.ConfigureAwait(false);
            return await ServerHealth.ExamineAsync(server.Channel, name, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unimplemented)
        {
            return null;
        }
        catch (RpcFaultException e)
        {
            return new Finding(Severity.Note, ServerHealth.Check, $"{name} doesn't tell its health: {e.Status}: {e.Message}");
        }
    }

    /// <summary>Makes a real call, which shows what the server thinks of the caller.</summary>
    private async Task<Finding> CallAsync(CancellationToken cancellationToken)
    {
        const string Check = "call";
        try
        {
            var server = await ServerConnection.OpenAsync(target, settings, new ToolConsole { Error = TextWriter.Null }, cancellationToken).ConfigureAwait(false);
            await using var closing = server.ConfigureAwait(false);
            var started = time.GetTimestamp();
            var methods = await server.Channel.CallAsync<string, List<string>>(BuiltInServices.DescribeMethods, "", cancellationToken: cancellationToken).ConfigureAwait(false);
            var milliseconds = time.GetElapsedTime(started).TotalMilliseconds;
            return new Finding(Severity.Ok, Check, FormattableString.Invariant($"answered in {milliseconds:0.0} ms; the server has {methods.Count} methods"));
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.Unimplemented)
        {
            return new Finding(
                Severity.Note,
                Check,
                "answered, but the server can't say which methods it has.",
                "'rpcnet describe' and 'rpcnet call' need the service rpcnet.Describe. Call this server with its contract.");
        }
        catch (RpcFaultException e)
        {
            return new Finding(Severity.Problem, Check, $"{e.Status}: {e.Message}", e.Status switch
            {
                RpcStatusCode.Unauthenticated => "The server wants to know who calls. Present a certificate with --certs DIR, or a token with --token TOKEN.",
                RpcStatusCode.PermissionDenied => "The server knows the caller and refuses it. Its rules are in RpcNet:Authorization and in [Authorize] attributes.",
                RpcStatusCode.ResourceExhausted => "The server is at a limit. Its log says which one.",
                _ => "The server can be reached but refuses the connection. Mostly it doesn't accept the client's certificate: its log says why.",
            });
        }
    }

    private static string Capitalize(string message) => $"{char.ToUpperInvariant(message[0])}{message[1..].TrimEnd('.')}";
}
