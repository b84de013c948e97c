using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cli.Commands;
using RpcNet.Client;
using RpcNet.Cluster;
using RpcNet.Hosting;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Clients;
using RpcNet.Input;
using RpcNet.Resolvers;
using RpcNet.Transports;

namespace RpcNet.Cli.Connections;

/// <summary>A channel to a target, with the certificates and the transport of this command.</summary>
internal sealed class ServerConnection : IAsyncDisposable
{
    /// <summary>The most that a client can accept. The user has asked for the response, so its size is no reason to refuse it.</summary>
    private const int MaxResponseBytes = 1 << 30;

    /// <summary>The most that a client allows. A longer timeout is meant for the call.</summary>
    private static readonly TimeSpan MaxConnectTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Lets the channel report a timeout of its own first, because that error says more.</summary>
    private static readonly TimeSpan OwnErrorTime = TimeSpan.FromSeconds(1);

    private readonly IHost _host;

    /// <param name="host">Has the certificates and the transport.</param>
    /// <param name="target">The target.</param>
    /// <param name="members">The servers of the target, if it's "cluster:" or "agents:"; otherwise null.</param>
    /// <param name="settings">How to connect.</param>
    private ServerConnection(IHost host, string target, TargetFactory? members, ConnectionSettings settings)
    {
        _host = host;
        Settings = settings;
        var channels = host.Services.GetRequiredService<ClientChannels>();
        Channel = members is null ? channels.Create(target, Configure) : channels.CreateForMembers(members(host.Services), Configure);

        void Configure(RpcClientOptions options)
        {
            options.TargetHost = settings.ServerName;
            options.ConnectTimeout = settings.Timeout < MaxConnectTimeout ? settings.Timeout : MaxConnectTimeout;
            options.DefaultTimeout = settings.Timeout;
            options.MaxResponseBytes = MaxResponseBytes;
            if (settings.Token is { Length: > 0 } token)
            {
                options.AddBearerToken((_, _) => new(token));
            }
        }
    }

    public RpcChannel Channel { get; }

    public ConnectionSettings Settings { get; }

    /// <summary>How long it took to find the servers and to connect.</summary>
    public TimeSpan ConnectTime { get; private set; }

    /// <summary>Connects to a target.</summary>
    /// <remarks>
    /// A server on this machine can be one under development, whose certificate has nothing to do with the folder that happens to be here. So
    /// its certificate is accepted as well, unless the user named certificates.
    /// </remarks>
    /// <exception cref="RpcFaultException">The server can't be reached, or one side doesn't trust the other. The message says why.</exception>
    /// <exception cref="UsageException">The target or an option is malformed.</exception>
    public static async Task<ServerConnection> OpenAsync(string target, ConnectionSettings settings, ToolConsole console, CancellationToken cancellationToken)
    {
        if (settings.Insecure)
        {
            await console.Error.WriteLineAsync(
                "rpcnet: --insecure: the server's certificate isn't checked. Anyone on the way can read and change the calls.",
                CancellationToken.None).ConfigureAwait(false);
        }

        // Creating the channel says what's wrong with a malformed target.
        var text = TargetText.Split(TypedText.Clean(target));
        return text is { Scheme: TargetText.Cluster or TargetText.Agents, HasAddressAsTags: false }
            && TagExpression.TryParse(text.Tags, out _, out _)
            ? await OpenClusterAsync(text, settings, cancellationToken).ConfigureAwait(false)
            : await OpenAsync(target, members: null, settings, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await Channel.DisposeAsync().ConfigureAwait(false);
        await ((IAsyncDisposable)_host).DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Returns which certificates to try: the user's (false), or those that all projects under development share (true).</summary>
    internal static IReadOnlyList<bool> GetEnvironments(string target, ConnectionSettings settings)
    {
        var mayBeDevelopment = settings is { IsDefaultFolder: true, Authority: null } && IsLocal(target);
        var hasOwn = settings.Certificates is { } folder && (File.Exists(Path.Combine(folder, "tls.crt")) || File.Exists(Path.Combine(folder, "ca.crt")));
        return !mayBeDevelopment ? [false] : hasOwn ? [false, true] : [true];
    }

    /// <summary>Creates the services of a process that only calls. The host is never started.</summary>
    /// <param name="settings">The certificates.</param>
    /// <param name="isDevelopment">Whether to use the development certificates that all projects of this user share.</param>
    /// <param name="cancellationToken">Cancels reading the certificates.</param>
    internal static async Task<IHost> CreateHostAsync(ConnectionSettings settings, bool isDevelopment, CancellationToken cancellationToken)
    {
        if (settings.Certificates is { } folder && !Directory.Exists(folder))
        {
            throw new UsageException($"--certs: {folder} doesn't exist.");
        }

        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings
        {
            ApplicationName = DevelopmentAdvice.ToolName,
            EnvironmentName = isDevelopment ? Environments.Development : Environments.Production,

            // Without a folder, a host outside Development looks for one here, so it must be a place that other users can't write.
            ContentRootPath = settings.Certificates ?? AppContext.BaseDirectory,
        });
        builder.Configuration.AddInMemoryCollection(isDevelopment ? DevelopmentSettings.Read() : CertificateSettings(settings));
        builder.Configuration.AddInMemoryCollection(isDevelopment ? [] : MembershipSettings.Read(settings.ServerName));
        builder.Configuration.AddInMemoryCollection(TlsSettings.Read());
        builder.Services.AddRpcClients();
        if (settings.Insecure)
        {
            UncheckedCertificates.Replace(builder.Services, settings.IsAnonymous);
        }

        var host = builder.Build();
        try
        {
            await host.Services.GetRequiredService<IRpcCertificates>().LoadAsync(serves: false, member: false, cancellationToken).ConfigureAwait(false);
            return host;
        }
        catch
        {
            await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Operators can ask any member for the others. Other callers can ask a director.</summary>
    private static async Task<ServerConnection> OpenClusterAsync(TargetText text, ConnectionSettings settings, CancellationToken cancellationToken)
    {
        if (settings.Cluster is not { Length: > 0 } address)
        {
            throw new UsageException($"Which cluster? Name any of its members with --cluster HOST:PORT, or once with: export {ConnectionOptions.ClusterVariable}=HOST:PORT");
        }

        var member = await OpenAsync(address, members: null, settings, cancellationToken).ConfigureAwait(false);
        await using var closing = member.ConfigureAwait(false);
        TargetFactory members;
        try
        {
            members = await ClusterMembers.FindAsync(member.Channel, text, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcFaultException refusal) when (refusal.Status is RpcStatusCode.PermissionDenied or RpcStatusCode.Unauthenticated or RpcStatusCode.Unimplemented)
        {
            if (text.Scheme == TargetText.Agents)
            {
                var remedy = refusal.Status == RpcStatusCode.Unimplemented ? "Ask another member" : "Use an operator's certificate";
                throw new RpcFaultException(refusal.Status, $"{address} doesn't list agents: {refusal.Message} {remedy} to call them.");
            }

            try
            {
                return await OpenAsync($"{TargetText.Director}:{address}?{text.Tags}", members: null, member.Settings, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException e)
            {
                throw new RpcFaultException(refusal.Status, $"{address} doesn't list its members: {refusal.Message} Nor does it as a director: {e.Message}", innerException: e);
            }
        }

        return await OpenAsync(address, members, member.Settings, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Tries the certificates that may fit, until both sides accept them.</summary>
    private static async Task<ServerConnection> OpenAsync(string target, TargetFactory? members, ConnectionSettings settings, CancellationToken cancellationToken)
    {
        var attempts = GetEnvironments(target, settings).Select(isDevelopment => (isDevelopment ? settings with { Certificates = null } : settings, isDevelopment)).ToList();
        if (settings is { Insecure: true, IsDefaultFolder: true, IsAnonymous: false } && attempts is [({ Certificates: not null }, _) or (_, true), ..])
        {
            // Another user's development server refuses this user's certificates, but takes callers without one.
            attempts.Add((settings with { IsAnonymous = true }, attempts[0].isDevelopment));
        }

        RpcFaultException? first = null;
        foreach (var (own, isDevelopment) in attempts)
        {
            try
            {
                return await ConnectAsync(target, members, own, isDevelopment, cancellationToken).ConfigureAwait(false);
            }
            catch (RpcFaultException e) when (first is not null || IsDistrust(e))
            {
                // The first failure is about the certificates that are here.
                first ??= e;
            }
        }

        throw first!;
    }

    /// <summary>A channel waits longer than its ConnectTimeout for an ingress that holds the upgrade, but --timeout must hold.</summary>
    private async Task ConnectChannelAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if (WebSocketEndPoint.Matches(Channel.Target.Name) && Settings.Timeout <= MaxConnectTimeout)
        {
            limit.CancelAfter(Settings.Timeout + OwnErrorTime);
        }

        try
        {
            await Channel.ConnectAsync(cancellationToken: limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var message = $"Cannot connect to {Channel.Target.Name}: no answer within {Settings.Timeout.TotalSeconds:0.###} s.";
            throw new RpcFaultException(RpcStatusCode.Unavailable, message);
        }
    }

    private static async Task<ServerConnection> ConnectAsync(
        string target, TargetFactory? members, ConnectionSettings settings, bool isDevelopment, CancellationToken cancellationToken)
    {
        var host = await CreateHostAsync(settings, isDevelopment, cancellationToken).ConfigureAwait(false);
        ServerConnection connection;
        try
        {
            connection = new ServerConnection(host, target, members, settings);
        }
        catch (ArgumentException e)
        {
            await ((IAsyncDisposable)host).DisposeAsync().ConfigureAwait(false);
            throw new UsageException(e);
        }

        try
        {
            var started = TimeProvider.System.GetTimestamp();
            await connection.ConnectChannelAsync(cancellationToken).ConfigureAwait(false);
            connection.ConnectTime = TimeProvider.System.GetElapsedTime(started);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private static IEnumerable<KeyValuePair<string, string?>> CertificateSettings(ConnectionSettings settings)
    {
        const string Section = "RpcNet:Certificates:";
        if (settings.Certificates is { } folder)
        {
            var (certificate, authority) = (Path.Combine(folder, "tls.crt"), Path.Combine(folder, "ca.crt"));
            if (File.Exists(certificate))
            {
                yield return new($"{Section}Path", certificate);
                yield return new($"{Section}KeyPath", Path.Combine(folder, "tls.key"));
            }
            else if (!File.Exists(authority))
            {
                throw new UsageException($"{folder} has neither tls.crt nor ca.crt. Name a folder that 'rpcnet certs issue' wrote with --certs, or an authority with --ca.");
            }

            if (settings.Authority is null && File.Exists(authority))
            {
                yield return new($"{Section}TrustedCaPath", authority);
            }
        }

        if (settings.Authority is { } file)
        {
            yield return File.Exists(file) ? new($"{Section}TrustedCaPath", file) : throw new UsageException($"--ca: {file} doesn't exist.");
        }
    }

    private static bool IsDistrust(RpcFaultException fault)
    {
        for (Exception? e = fault; e is not null; e = e.InnerException)
        {
            if (e is TransportException { Error: TransportError.AuthenticationFailed })
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether a server or director is addressed on this machine.</summary>
    private static bool IsLocal(string target)
    {
        if (WebSocketEndPoint.Read(target) is { IsValid: true, Value: var url })
        {
            return url.IsLoopback;
        }

        var addresses = TargetText.Split(TypedText.Clean(target)) is { Scheme: TargetText.Director } text ? text.Directors : target;
        return ListText.Split(addresses).All(static a => HostPort.TryParse(a, out var endPoint) && endPoint switch
        {
            IPEndPoint ip => IPAddress.IsLoopback(ip.Address),
            DnsEndPoint name => name.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase),
            _ => false,
        });
    }
}
