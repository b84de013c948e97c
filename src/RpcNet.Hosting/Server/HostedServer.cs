using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Transports;
using RpcNet.Resolvers;
using RpcNet.Server;
using RpcNet.Transports;

namespace RpcNet.Hosting.Server;

/// <summary>One server of a host, with its port.</summary>
internal sealed class HostedServer(
    ListenerParts parts,
    RpcNetRegistration registration,
    RpcNetEndpoint endpoint,
    IHostApplicationLifetime lifetime,
    ILoggerFactory loggers) : IAsyncDisposable
{
    private const string DrainReason = "the server is shutting down";

    private readonly ILogger _logger = SafeLogger.Create(loggers, HostingLog.Category);
    private RpcListener? _listener;
    private Task _watching = Task.CompletedTask;
    private volatile bool _stopping;

    /// <summary>False in a process that only calls.</summary>
    public bool HasAddress => Address.Length > 0;

    /// <summary>How long the settings let this server wait for its calls.</summary>
    public TimeSpan DrainTimeout => parts.Settings.Options.GetServer(parts.Name).DrainTimeout;

    private string Address => parts.Address;

    private string Setting => $"{parts.AddressKey} = '{Address}'";

    public async Task ListenAsync(CancellationToken cancellationToken)
    {
        if (HasAddress)
        {
            await BindAsync(cancellationToken).ConfigureAwait(false);
        }
        else if (parts.Settings.Options.Listen.Address is { Length: > 0 } unused)
        {
            HostingLog.ListenAddressUnused(_logger, parts.AddressKey, unused);
        }
    }

    /// <summary>Waits for the calls of other hosts, and takes no new ones from them.</summary>
    public async Task DrainOthersAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (_listener is null)
        {
            return;
        }

        if (await parts.Server.DrainOthersAsync(DrainReason, timeout, cancellationToken).ConfigureAwait(false))
        {
            HostingLog.Drained(_logger);
        }
        else
        {
            HostingLog.DrainTimedOut(_logger, parts.Server.CallsInFlight, timeout);
        }
    }

    /// <summary>Waits for the host's own calls too.</summary>
    public async Task DrainAllAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var hasCalls = parts.Server.CallsInFlight > 0;
        if (!await parts.Server.DrainAsync(DrainReason, timeout, cancellationToken).ConfigureAwait(false) && hasCalls)
        {
            HostingLog.DrainTimedOut(_logger, parts.Server.CallsInFlight, timeout);
        }
    }

    /// <summary>Closes the port.</summary>
    public async ValueTask DisposeAsync()
    {
        _stopping = true;
        if (_listener is not null)
        {
            await _listener.DisposeAsync().ConfigureAwait(false);
            await _watching.ConfigureAwait(false);
            endpoint.Closed();
            HostingLog.ListenerClosed(_logger, _listener.LocalEndPoint);
        }
    }

    private async Task BindAsync(CancellationToken cancellationToken)
    {
        var tls = ConnectionSettings.ServerTls(parts.Certificates, parts.Name);
        await parts.Authorization.PrepareAsync(tls.ValidateClient).ConfigureAwait(false);
        var address = await ResolveAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            _listener = await RpcListener.StartAsync(
                parts.Transport,
                address,
                tls,
                parts.Handlers,
                defaults => ConnectionSettings.Listener(
                    defaults, parts.Settings.Options.GetServer(parts.Name).ToLimits(), parts.Settings.Options.Transport),
                loggers,
                cancellationToken).ConfigureAwait(false);
        }
        catch (TransportException e)
        {
            throw new RpcNetStartupException($"{Setting}: {Remedy(e)}", e);
        }

        HostingLog.Listening(_logger, _listener.LocalEndPoint, string.Join(" and ", parts.Handlers.Select(static h => h.ApplicationProtocol)));
        if (!registration.HasCluster && parts.Server.Services.Methods.All(static m => m.IsBuiltIn))
        {
            HostingLog.NoServices(_logger);
        }

        _watching = WatchAsync(_listener);
        endpoint.Bound(_listener.LocalEndPoint);
    }

    private async Task<IPEndPoint> ResolveAsync(CancellationToken cancellationToken)
    {
        switch (HostPort.TryParse(Address, out var endPoint, allowPortZero: true) ? endPoint : null)
        {
            case IPEndPoint address:
                return address;
            case DnsEndPoint name:
                try
                {
                    var addresses = await Dns.GetHostAddressesAsync(name.Host, cancellationToken).ConfigureAwait(false);
                    return new IPEndPoint(addresses[0], name.Port);
                }
                catch (SocketException e)
                {
                    throw new RpcNetStartupException($"{Setting}: the name '{name.Host}' has no address ({e.Message}); correct it or use an address.", e);
                }

            default:
                throw new InvalidOperationException($"{Setting} was not validated.");
        }
    }

    private static string Remedy(TransportException e) => e.Error switch
    {
        TransportError.AddressInUse => "the port is in use; stop the process that uses it, or choose another port.",
        TransportError.AddressUnavailable =>
            $"the address does not belong to this machine or may not be bound ({e.Message.TrimEnd('.')}); use one of its own, or 0.0.0.0 for all.",
        _ => $"cannot listen ({e.Message.TrimEnd('.')}).",
    };

    private async Task WatchAsync(RpcListener listener)
    {
        try
        {
            await listener.Completion.ConfigureAwait(false);
        }
        catch (Exception e) when (!_stopping)
        {
            endpoint.Closed();
            HostingLog.ListenerFailed(_logger, listener.LocalEndPoint, e.Message, e);
            Environment.ExitCode = 1;
            lifetime.StopApplication();
        }
        catch (TransportException)
        {
            // DisposeAsync closed the listener.
        }
    }
}

/// <summary>What the listener needs. Created when the host starts, so that a wrong setting makes the start fail.</summary>
internal sealed record ListenerParts(
    RpcNetSettings Settings,
    IRpcCertificates Certificates,
    ITransport Transport,
    RpcServer Server,
    ServerAuthorization Authorization,
    IReadOnlyList<IConnectionHandler> Handlers)
{
    /// <summary>The server's name; null for the process's own.</summary>
    public string? Name { get; init; }

    /// <summary>The address to listen at; empty in a process that only calls.</summary>
    public string Address => Name is null ? Settings.ListenAddress : Settings.Options.Servers[Name].Address;

    /// <summary>The configuration key of <see cref="Address"/>, for messages.</summary>
    public string AddressKey => Name is null ? $"{Settings.Section}:Listen:Address" : $"{Settings.Section}:Servers:{Name}:Address";
}
