using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Cluster.Director;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Agents;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Server;
using RpcNet.Input;
using RpcNet.Lifetime;
using RpcNet.Resolvers;
using RpcNet.Transports;
using RpcNet.Validation;

namespace RpcNet.Hosting.Clients;

/// <summary>The channels of this process's clients. Clients with the same target and options share a channel.</summary>
internal sealed class ClientChannels(
    RpcNetSettings settings,
    RpcNetRegistration registration,
    IRpcCertificates certificates,
    ITransport transport,
    LocalHost host,
    CanarySetting canary,
    PeerVerdicts peers,
    AgentTargets agents,
    AmbientWork ambient,
    SharedServices singletons,
    IServiceProvider services,
    ILoggerFactory loggers,
    TimeProvider time) : IRpcChannelFactory, IAsyncDisposable, IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(RpcClientOptions Client, string Target), RpcChannel> _byClient = [];
    private readonly Dictionary<ChannelKey, RpcChannel> _shared = [];
    private readonly List<RpcChannel> _channels = [];
    private readonly ConcurrentDictionary<ClientFactory, object> _clients = new();

    // Channels to directors are created late, perhaps while the container is being disposed.
    private readonly TimeSpan _pauseTimeout = settings.Options.Transport.GetPauseTimeout(services.GetService<IHostEnvironment>());
    private readonly TcpTransport _carrierEngine = services.GetRequiredService<CarriedListener>().Engine;
    private readonly TestHostMarker? _test = services.GetService<TestHostMarker>();

    // Microsoft's container has one provider for the root. Others can have several, which share their scoped services.
    private readonly ScopeOwner? _rootOwner = services.GetService<IServiceProvider>() == services ? null : services.GetService<ScopeOwner>();
    private bool _disposed;

    /// <summary>Returns the scope for a call that a door forwards.</summary>
    public static ICallerScope? FindScopeOfRequest(RpcChannel channel, IServiceProvider request) =>
        request.GetRequiredService<ClientChannels>().FindScope(channel, request);

    /// <summary>Returns the client of a contract. Consumers share one object, unless its calls need their scope.</summary>
    public object GetClient(ClientFactory factory, IServiceProvider scope)
    {
        if (settings.Clients[factory.Name].NeedsScope && GetChannel(factory.Name, factory.Contract) is var channel
            && FindScope(channel, scope) is { } found)
        {
            return factory.Create(channel, AdaptedCalls.InScope(found));
        }

        return _clients.GetOrAdd(factory, static (f, channels) => f.Create(channels.GetChannel(f.Name, f.Contract), null), this);
    }

    /// <summary>Returns what a new client of a channel has of its scope; null for the root.</summary>
    public ICallerScope? FindScope(RpcChannel channel, IServiceProvider scope)
    {
        var owner = scope == services ? null : scope.GetRequiredService<ScopeOwner>();
        return owner is null || owner == _rootOwner ? null : new OwnedScope(scope, owner, singletons, channel.Filters);
    }

    /// <summary>Returns the channel of a client, which this object disposes.</summary>
    /// <param name="name">The client's name.</param>
    /// <param name="contract">What the client calls. On a test network, the contracts of one name can have different servers.</param>
    public RpcChannel GetChannel(string name, Type contract)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            var client = settings.Clients[name];
            var target = FindTarget(client, contract);
            if (!_byClient.TryGetValue((client, target), out var channel))
            {
                _byClient[(client, target)] = channel = GetOrCreate(name, client, target);
            }

            return channel;
        }
    }

    /// <inheritdoc/>
    public RpcChannel Create(string target, Action<RpcClientOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(target);
        if (!TargetRules.TryParse(target, Schemes(), out _, out var complaint))
        {
            throw new ArgumentException(
                $"The target '{RpcText.ToPrintable(InputSecrets.HideInUrls(target))}' {complaint}.", nameof(target));
        }

        var options = new RpcClientOptions();
        configure?.Invoke(options);
        options.Target = target;
        if (options.HasCertificate)
        {
            throw new ArgumentException(
                "Certificate: certificates are loaded when the host starts. To use a different certificate, add the client with AddRpcClient.", nameof(configure));
        }

        var complaints = RpcNetOptionsRules.Check(options, target, registration, RpcNetOptions.SectionName, Schemes());
        return complaints.Count == 0
            ? Create(name: null, options, FindTarget(options, contract: null))
            : throw new ArgumentException(string.Join(Environment.NewLine, complaints), nameof(target));
    }

    /// <summary>Returns the options for connections to the members of this process's cluster.</summary>
    public RpcChannelOptions MemberOptions() => Options(null!, new RpcClientOptions(), name: null, isMember: true);

    /// <summary>Creates a channel to members that another process has reported. Their certificates are checked like those of a director's workers.</summary>
    public RpcChannel CreateForMembers(RpcTarget members, Action<RpcClientOptions> configure)
    {
        var client = new RpcClientOptions();
        configure(client);
        return new RpcChannel(transport, Options(members, client, name: null, isMember: true, isReported: true), loggers, time);
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
        }

        foreach (var channel in _channels)
        {
            await channel.DisposeAsync().ConfigureAwait(false);
        }
    }

    private RpcChannel GetOrCreate(string name, RpcClientOptions client, string target)
    {
        var hasOwnWatch = client.Credentials.Count > 0
            && client.Target!.StartsWith(TargetText.Director, StringComparison.OrdinalIgnoreCase);
        var hasOwnIdentity = client.HasCertificate || !client.Upgrade.IsEmpty;
        var key = client.NeedsScope || hasOwnIdentity || hasOwnWatch
            ? null
            : ChannelKey.Of(target, client);
        if (key is not null && _shared.TryGetValue(key, out var shared))
        {
            return shared;
        }

        var channel = Create(name, client, target);
        _channels.Add(channel);
        if (key is not null)
        {
            _shared[key] = channel;
        }

        return channel;
    }

    private RpcChannel Create(string? name, RpcClientOptions client, string targetText)
    {
        _ = TargetRules.TryParse(targetText, Schemes(), out var text, out _);
        var isMember = text.Scheme is TargetText.Cluster or TargetText.Director;
        var target = text.Scheme switch
        {
            "" when _test is not null && WebSocketEndPoint.Read(text.Value).Value is { } url =>
                _test.Replace(url),
            "" => RpcTarget.Parse(text.Value),
            TargetText.Cluster => services.GetRequiredService<WorkerRegistry>().Target(text.Tags, shareConnections: !client.NeedsOwnConnections),
            TargetText.Director => DirectorTarget.Create(
                text.Directors, text.Tags, transport,
                director => Options(director, ForDirectors(client), name, isMember: false), loggers, time, CredentialsOf(client)),
            _ when TargetRules.IsOfAgents(text, Schemes()) => agents.Create(text.Tags),
            _ => services.GetServices<IRpcTargetProvider>()
                .First(p => p.Scheme.Equals(text.Scheme, StringComparison.OrdinalIgnoreCase)).Create(text.Value),
        };
        var callsAsMember = client is { ForwardsUser: true, HasCertificate: false };
        var border = TargetRules.IsOfAgents(text, Schemes()) ? new AgentBorder(client.ForwardedKeys) : null;
        var options = Options(target, client, name, isMember, isReported: text.Scheme == TargetText.Director, callsAsMember, border);
        var channel = new RpcChannel(transport, options, loggers, time);
        _test?.AddChannel(channel);
        return channel;
    }

    private string FindTarget(RpcClientOptions client, Type? contract) =>
        _test?.Redirect?.Invoke(client.Target!, contract) ?? client.Target!;

    /// <summary>A client's timeouts, limits and filters are meant for its calls, not for following its directors.</summary>
    private static RpcClientOptions ForDirectors(RpcClientOptions client) => new() { TargetHost = client.TargetHost, ConnectTimeout = client.ConnectTimeout };

    private DirectorCredentials? CredentialsOf(RpcClientOptions client) =>
        client.Credentials.Count == 0 ? null : new DirectorCredentials(client.ConnectTimeout, async cancellationToken =>
        {
            var metadata = new RpcMetadata();
            foreach (var add in client.Credentials)
            {
                await CallerScope.RunInNewAsync(services, scope => add(metadata, scope, cancellationToken)).ConfigureAwait(false);
            }

            return metadata;
        });

    private IEnumerable<string> Schemes() => services.GetServices<IRpcTargetProvider>().Select(static p => p.Scheme);

    /// <param name="target">What to call.</param>
    /// <param name="client">The client's options.</param>
    /// <param name="name">The client's name, for its certificates; null uses those of the process.</param>
    /// <param name="isMember">Whether the servers are members of the cluster, whose certificates may all have the same name.</param>
    /// <param name="isReported">Whether a director reports the members.</param>
    /// <param name="callsAsMember">Whether to present the certificate of gossip.</param>
    /// <param name="border">Null unless the servers are agents.</param>
    private RpcChannelOptions Options(
        RpcTarget target,
        RpcClientOptions client,
        string? name,
        bool isMember,
        bool isReported = false,
        bool callsAsMember = false,
        AgentBorder? border = null) => new()
    {
        Target = target,
        Tls = new TlsClientOptions
        {
            // With a director, the client's name is that of the director.
            TargetHost = isReported && certificates.ClusterTargetHost is { } common ? common
                : !string.IsNullOrEmpty(client.TargetHost) ? client.TargetHost
                : isMember ? certificates.ClusterTargetHost
                : null,
            SelectIdentity = () => callsAsMember ? certificates.ClusterIdentity : name is null ? certificates.ClientIdentity : certificates.GetClientIdentity(name),
            ValidateServer = isMember ? context => certificates.GetWorkerValidator(name, isReported)(context)
                : name is null ? certificates.ValidateServer
                : certificates.GetServerValidator(name),
        },
        PrepareTls = certificates is RpcCertificates own ? own.LoadForClientsAsync : null,
        Limits = Limits(client),
        Memory = settings.Memory,
        Compression = new RpcCompressionOptions { Algorithm = settings.Options.Compression },
        Connections = client.Connections,
        ConnectTimeout = client.ConnectTimeout,
        IdleTimeout = settings.Options.Transport.IdleTimeout,
        PauseTimeout = _pauseTimeout,
        KeepAliveInterval = settings.Options.Transport.KeepAliveInterval,
        StreamReceiveWindow = settings.Options.Transport.StreamReceiveWindow,
        ConnectionReceiveWindow = settings.Options.Transport.ConnectionReceiveWindow,
        DefaultTimeout = client.DefaultTimeout,
        Balancing = client.Balancing,
        ForwardContext = client.ForwardsContext || registration.HasCluster
            ? new ContextForwarder(client, ambient, peers, SafeLogger.Create(loggers, HostingLog.Category)).Apply
            : null,
        BeginToken = client.GetToken is { } getToken ? scope => new BearerToken(getToken, scope as CallerScope, ambient, services) : null,
        AgentBorder = border,
        CarrierEngine = _carrierEngine,
        ConfigureUpgrade = client.Upgrade.Combine(services),
        FindCanary = canary.Find,
        Zone = TagText.Find(settings.Options.Cluster.Tags, "zone"),
        Retries = client.Retries,
        Serializer = client.GetSerializer(),
        Filters = [.. client.Filters.Select(make => make(services))],
        Services = services,
        Host = registration.HasServer || registration.Servers.Count > 0 ? host : LocalHost.Current,
    };

    private RpcLimits Limits(RpcClientOptions client)
    {
        var limits = settings.Options.Server.ToLimits();
        return client.MaxResponseBytes is { } most
            ? limits with { MessageBytes = most, InlinePayloadBytes = Math.Min(limits.InlinePayloadBytes, most) }
            : limits;
    }

    private sealed record ChannelKey(
        string Target,
        string? TargetHost,
        int Connections,
        TimeSpan ConnectTimeout,
        TimeSpan? DefaultTimeout,
        int? MaxResponseBytes,
        IRpcSerializer Serializer,
        RpcBalancingOptions? Balancing,
        (int Attempts, double Budget, TimeSpan? Delay, double? Percentile) Retries)
    {
        public static ChannelKey Of(string target, RpcClientOptions o) => new(
            target,
            o.TargetHost,
            o.Connections,
            o.ConnectTimeout,
            o.DefaultTimeout,
            o.MaxResponseBytes,
            o.GetSerializer(),
            o.Balancing,
            (o.Retries.MaxAttempts, o.Retries.Budget, o.Retries.HedgingDelay, o.Retries.HedgingPercentile));
    }
}
