using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Cluster;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Transports;
using RpcNet.Input;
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
    private const string DrainReason = Framing.Faults.ShuttingDown;

    private readonly ILogger _logger = SafeLogger.Create(loggers, HostingLog.Category);
    private List<RpcListener> _listeners = [];
    private Task _watching = Task.CompletedTask;
    private volatile bool _stopping;

    /// <summary>False in a process that only calls.</summary>
    public bool Serves => Address.Length > 0 || Carried is not null;

    /// <summary>Null for a server that has only its port.</summary>
    public CarriedListener? Carried { get; init; }

    /// <summary>Null unless the server is an agent's.</summary>
    public Func<TlsIdentity?>? AgentIdentity { get; init; }

    /// <summary>How long the settings let this server wait for its calls; null if they leave that to the host.</summary>
    public TimeSpan? DrainTimeout => parts.Settings.Options.Server.DrainTimeout;

    private string Address => parts.Address;

    private string Setting => $"{parts.AddressKey} = '{Address}'";

    /// <summary>Reads the rules of the methods, and returns the problems that must stop the start.</summary>
    public async Task<List<string>> PrepareAsync()
    {
        if (!Serves)
        {
            return [];
        }

        var clients = ConnectionSettings.ServerTls(parts.Certificates, parts.Name).ValidateClient;
        return await parts.Authorization.PrepareAsync(clients).ConfigureAwait(false);
    }

    public async Task ListenAsync(CancellationToken cancellationToken)
    {
        if (Serves)
        {
            var tls = ConnectionSettings.ServerTls(parts.Certificates, parts.Name, AgentIdentity);

            // Members reach each other's ports, so gossip stays away from public routes.
            List<IConnectionHandler> handlers = [.. parts.Handlers.Where(static h => h.ApplicationProtocol != ClusterProtocol.Alpn)];
            var carried = Configure(RpcListener.CreateOptions(new IPEndPoint(IPAddress.Any, 0), tls, handlers));
            if (AgentIdentity is not null)
            {
                carried.DisableIdleTimeout();
            }

            Carried?.Open(carried, handlers);
            await (Address.Length > 0 ? BindAsync(cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
        }
        else if (parts.Settings.Options.Listen.Address is { Length: > 0 } unused)
        {
            HostingLog.ListenAddressUnused(_logger, parts.AddressKey, unused);
        }
    }

    /// <summary>Called when a web application has mapped all of its routes.</summary>
    public void ThrowIfUnreachable()
    {
        if (Serves && Address.Length == 0 && !registration.HasCarriers)
        {
            throw new RpcNetStartupException($"{Setting}: must be set, such as to \"127.0.0.1:16000\", because this process serves calls "
                + $"(AddService or Map). To serve them without a port, call app.MapRpcNetWebSocket(\"/rpc\"). {StartupAdvice.ForTests}");
        }
    }

    /// <summary>Waits for the calls of other hosts, and takes no new ones from them.</summary>
    public async Task DrainOthersAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (_listeners.Count == 0 && Carried is null)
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
        await (Carried?.CloseAsync() ?? Task.CompletedTask).ConfigureAwait(false);
        if (_listeners.Count > 0)
        {
            await Task.WhenAll(_listeners.Select(static listener => listener.DisposeAsync().AsTask())).ConfigureAwait(false);
            await _watching.ConfigureAwait(false);
            endpoint.Closed();
            _listeners.ForEach(listener => HostingLog.ListenerClosed(_logger, listener.LocalEndPoint));
        }
    }

    private TransportListenerOptions Configure(TransportListenerOptions defaults) => ConnectionSettings.Listener(
        defaults, parts.Settings.Options.Server.ToLimits(), parts.Settings.Options.Transport, parts.Settings.Memory);

    private async Task BindAsync(CancellationToken cancellationToken)
    {
        var tls = ConnectionSettings.ServerTls(parts.Certificates, parts.Name);
        var address = AddressText.ReadListener(Address).Value;
        var ports = new ListenAddress(endPoint =>
            RpcListener.StartAsync(parts.Transport, endPoint, tls, parts.Handlers, Configure, loggers, cancellationToken));
        try
        {
            _listeners = await ports.OpenAsync(address, cancellationToken).ConfigureAwait(false);
        }
        catch (TransportException e)
        {
            throw new RpcNetStartupException($"{Setting}: {Remedy(e)}", e);
        }
        catch (SocketException e) when (address is DnsEndPoint name)
        {
            throw new RpcNetStartupException($"{Setting}: the name '{name.Host}' has no address ({e.Message}); correct it or use an address.", e);
        }

        var protocols = string.Join(" and ", parts.Handlers.Select(static h => h.ApplicationProtocol));
        _listeners.ForEach(listener => HostingLog.Listening(_logger, listener.LocalEndPoint, protocols));
        if (!registration.HasCluster && parts.Server.Services.Methods.All(static m => m.IsBuiltIn))
        {
            HostingLog.NoServices(_logger);
        }

        _watching = Task.WhenAll(_listeners.Select(WatchAsync));
        endpoint.Bound(_listeners[0].LocalEndPoint);
    }

    private static string Remedy(TransportException e) => e.Error switch
    {
        TransportError.AddressInUse =>
            $"the port is in use; stop the process that uses it, or choose another port. {StartupAdvice.ForTests}",
        TransportError.AddressUnavailable when BindErrors.IsDenial(e) => e.Message,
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
