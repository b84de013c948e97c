using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Configuration;
using RpcNet.Transports;

namespace RpcNet.Hosting.Certificates;

/// <summary>The configured certificates, read again when their sources change.</summary>
internal sealed partial class RpcCertificates : IRpcCertificates, IAsyncDisposable, IDisposable
{
    /// <summary>How often files, stores and callbacks are checked for changes.</summary>
    internal static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan ExpiryWarning = TimeSpan.FromDays(14);

    private readonly RpcNetCertificateOptions _configured;
    private readonly string[] _clients;
    private readonly string?[] _servers;
    private readonly IHostEnvironment _environment;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _reading = new(1, 1);
    private CertificateSources _sources;
    private CertificateReader? _reader;
    private volatile CertificateSet? _set;
    private Dictionary<string, object> _stamps = [];
    private Task _watching = Task.CompletedTask;
    private bool _serves;
    private bool _member;
    private CertificateSet? _temporary;
    private Task? _disposal;

    public RpcCertificates(RpcNetSettings settings, IHostEnvironment environment, ILoggerFactory loggers)
        : this(settings, environment, TimeProvider.System, loggers)
    {
    }

    /// <summary>Not public, because the container would pass the application's clock.</summary>
    internal RpcCertificates(RpcNetSettings settings, IHostEnvironment environment, TimeProvider time, ILoggerFactory loggers)
    {
        _configured = settings.Options.Certificates;
        _sources = CertificateSources.From(settings.Options, settings.Clients);
        _clients = [.. settings.Clients.Keys];
        _servers = [null, .. settings.Options.Servers.Keys];
        _environment = environment;
        _time = time;
        _logger = SafeLogger.Create(loggers, HostingLog.Category);
        ValidateServer = context => Judge(Current.Roots, context);
        ValidateClient = context => JudgeClient(Current.ClientRoots, context, $"{Key}:TrustedCaPath");
        ValidateMember = context => Identify(context).Refusal;
    }

    /// <summary>Occurs when the certificates have been read again. Handlers check their open connections with <see cref="FindLapse"/>.</summary>
    public event Func<Task>? Changed;

    /// <summary>Occurs every <see cref="ReloadInterval"/>, for handlers that look for expired certificates.</summary>
    public event Func<Task>? TimePassed;

    /// <summary>The chains of the peers of open connections.</summary>
    public AcceptedChains Chains { get; } = new();

    /// <summary>The clock by which certificates expire.</summary>
    public TimeProvider Time => _time;

    /// <summary>Another object whenever the certificates have been read again, which outdates earlier verdicts.</summary>
    public object Version => Current;

    public TlsIdentity? ClientIdentity => Current.Client;

    public TlsIdentity? ClusterIdentity => Current.Client;

    public bool AllowAnonymousCluster => _configured.Cluster.AllowAnonymous;

    public string? ClusterTargetHost => _configured.Cluster.TargetHost is { Length: > 0 } host ? host : null;

    public PeerCertificateValidator ValidateServer { get; }

    public PeerCertificateValidator? ValidateClient { get => _set?.ClientRoots is null ? null : field; }

    public PeerCertificateValidator ValidateMember { get; }

    /// <summary>Where the user's applications keep their data.</summary>
    internal string UserFolder { get; init; } = DevelopmentCertificates.GetUserFolder();

    /// <summary>The operating system's stores that certificates are taken from.</summary>
    internal IReadOnlyList<string> StoreNames { get; init; } = CertificateStores.DefaultNames;

    private static string Key => $"{RpcNetOptions.SectionName}:Certificates";

    private CertificateSet Current => _set ?? throw new InvalidOperationException("RpcNet's certificates are not loaded yet: the host has not started.");

    public TlsIdentity? GetServerIdentity(string? serverName) => Current.ForServer(serverName);

    public TlsIdentity? GetServerIdentity(string? serverName, string server) => Current.ForServer(serverName, server);

    public PeerCertificateValidator? GetClientValidator(string server) =>
        RootsOfClients(server) is null ? null : context => JudgeClient(RootsOfClients(server), context, $"{Key}:TrustedCaPath");

    public TlsIdentity? GetClientIdentity(string client) => Current.OfClient(client)?.Identity ?? Current.Client;

    public PeerCertificateValidator GetServerValidator(string client) => context => Judge(Current.OfClient(client)?.Roots ?? Current.Roots, context);

    public PeerCertificateValidator GetWorkerValidator(string? client, bool isReported) =>
        context => Identify(context, client, isReported).Refusal;

    /// <inheritdoc cref="CertificateSet.Identify"/>
    public PeerVerdict Identify(PeerCertificateContext context, string? client = null, bool isReported = false)
    {
        var verdict = Current.Identify(context, client, isReported);
        return verdict.Role == PeerRole.Nobody ? verdict with { Reason = Explain(verdict.Reason, context, Current.RootsOfMembers(client))! } : verdict;
    }

    /// <returns>Why the peer's certificate, which the handshake accepted, no longer counts; null while it does.</returns>
    public ChainLapse? FindLapse(ITransportConnection connection) =>
        Chains.Find(connection) is { } chain ? ChainLapse.Find(chain, Current, _time.GetUtcNow()) : null;

    /// <summary>Also finds an authority that is still trusted for other purposes, but no longer for members.</summary>
    public ChainLapse? FindLapseOfMember(ITransportConnection connection) =>
        FindLapse(connection) ?? (AllowAnonymousCluster ? null : FindDistrust(connection, Current.ClusterRoots));

    /// <summary>Also finds an authority that is still trusted for other purposes, but no longer for the callers of this server.</summary>
    public ChainLapse? FindLapseOfCaller(ITransportConnection connection, string? server) =>
        FindLapse(connection) ?? FindDistrust(connection, RootsOfClients(server));

    public async ValueTask LoadAsync(bool serves, bool member, CancellationToken cancellationToken)
    {
        (_serves, _member) = (serves, member);
        _sources = _sources with { Process = await WithDevelopmentAsync(_sources.Process, cancellationToken).ConfigureAwait(false) };
        _reader = new CertificateReader(_environment.ContentRootPath, StoreNames, member, Chains, _time);
        var problems = Missing(_sources);
        var stamps = await StampAsync(_sources, cancellationToken).ConfigureAwait(false);
        var set = await ReadAsync(_reader, _sources, last: null, problems, cancellationToken).ConfigureAwait(false);
        if (problems.Count > 0 && InspectedHost.IsCurrent)
        {
            _temporary ??= await TemporaryCertificates.CreateAsync(_reader, _time, cancellationToken).ConfigureAwait(false);
            _set = _temporary;
            return;
        }

        if (problems.Count > 0)
        {
            throw new RpcNetStartupException(problems);
        }

        _stamps = stamps;
        _set = set;
        if (member && AllowAnonymousCluster)
        {
            HostingLog.AnonymousCluster(_logger, $"{Key}:Cluster:AllowAnonymous");
        }

        if (_configured.ClosedFolder is { } closed)
        {
            HostingLog.SettingAmbiguous(_logger, $"{Key}:Directory: the folder {closed} cannot be read by the user {Environment.UserName}, so its certificates aren't used.");
        }

        WarnOfExpiry();
        WarnOfMissingUsage();
        CertificateMetrics.Add(this, () => Current, _time);

        // A source that doesn't answer must not keep expired members in the cluster, so each has its own timer.
        _watching = Task.WhenAll(RepeatAsync(WatchAsync), member ? RepeatAsync(() => RaiseAsync(TimePassed)) : Task.CompletedTask);
    }

    /// <summary>Replaces <see cref="TemporaryCertificates"/> if the configured ones have arrived.</summary>
    public async Task ReplaceTemporaryAsync(CancellationToken cancellationToken)
    {
        if (_temporary is not null)
        {
            await LoadAsync(_serves, _member, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Lets clients connect before the host has started. The start reads the certificates again, and watches them.</summary>
    public async Task LoadForClientsAsync(CancellationToken cancellationToken)
    {
        if (_set is not null)
        {
            return;
        }

        var sources = _sources with { Process = await WithDevelopmentAsync(_sources.Process, cancellationToken).ConfigureAwait(false) };
        var reader = new CertificateReader(_environment.ContentRootPath, StoreNames, false, Chains, _time);
        List<string> problems = [];
        var set = await ReadAsync(reader, sources, last: null, problems, cancellationToken).ConfigureAwait(false);
        if (problems.Count > 0)
        {
            throw new RpcNetStartupException(problems);
        }

        Interlocked.CompareExchange(ref _set, set, null);
    }

    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public ValueTask DisposeAsync()
    {
        lock (_stop)
        {
            _disposal ??= StopAsync();
        }

        return new ValueTask(_disposal);
    }

    private string? Judge(X509Certificate2Collection? roots, PeerCertificateContext context) => Explain(Current.Judge(roots, context), context, roots);

    private string? Explain(string? complaint, PeerCertificateContext context, X509Certificate2Collection? roots) =>
        complaint is null ? null : new DevelopmentAdvice(_environment, Key).Explain(complaint, context.Certificate, roots);

    private string? JudgeClient(X509Certificate2Collection? roots, PeerCertificateContext context, string setting) => roots is null
        ? $"no authority for clients' certificates is configured ({setting})"
        : Judge(roots, context);

    private X509Certificate2Collection? RootsOfClients(string? server) =>
        server is null ? Current.ClientRoots : Current.OfServer(server)?.Roots ?? Current.Roots;

    private async Task StopAsync()
    {
        CertificateMetrics.Remove(this);
        await _stop.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
        _stop.Dispose();
        _reading.Dispose();
    }

    private ChainLapse? FindDistrust(ITransportConnection connection, X509Certificate2Collection? roots) =>
        Chains.Find(connection) is { } chain ? ChainLapse.FindDistrust(chain, (roots ?? []).Select(static r => r.Thumbprint)) : null;

    /// <summary>Adds development certificates where nothing is configured.</summary>
    private async Task<RpcNetCertificateOptions> WithDevelopmentAsync(RpcNetCertificateOptions options, CancellationToken cancellationToken)
    {
        if (!_environment.IsDevelopment() || options.HasIdentity || options.TrustedCaPath is { Length: > 0 })
        {
            return options;
        }

        var made = await MakeDevelopmentCertificatesAsync(options.DevelopmentDirectory, cancellationToken).ConfigureAwait(false);
        return new RpcNetCertificateOptions
        {
            Path = made.CertificatePath,
            KeyPath = made.KeyPath,
            TrustedCaPath = made.AuthorityPath,
            Names = options.Names,
            Client = options.Client,
            Cluster = options.Cluster,
            DevelopmentDirectory = options.DevelopmentDirectory,
            RevocationListPath = options.RevocationListPath,
        };
    }

    /// <summary>Creates them in the configured directory or the user's; in the content root when the user's can't be written.</summary>
    private async Task<DevelopmentCertificates> MakeDevelopmentCertificatesAsync(string? configured, CancellationToken cancellationToken)
    {
        var root = _environment.ContentRootPath;
        var directory = DevelopmentCertificates.DirectoryFor(configured, root, UserFolder);
        try
        {
            return await MakeIn(directory).ConfigureAwait(false);
        }
        catch (Exception e) when (IsFileProblem(e) && configured is not { Length: > 0 })
        {
            var near = CertificateFiles.Resolve(root, "certs");
            HostingLog.DevelopmentDirectoryUnusable(_logger, directory, CertificateFiles.Sentence(e), near, $"{Key}:DevelopmentDirectory");
            directory = near;
        }
        catch (Exception e) when (IsFileProblem(e))
        {
            throw Unusable(e);
        }

        try
        {
            return await MakeIn(directory).ConfigureAwait(false);
        }
        catch (Exception e) when (IsFileProblem(e))
        {
            throw Unusable(e);
        }

        static bool IsFileProblem(Exception e) => e is IOException or UnauthorizedAccessException;

        RpcNetStartupException Unusable(Exception e) => CertificateFiles.CreatePathError(
            $"{Key}:DevelopmentDirectory = '{configured}': development certificates cannot be made in {directory} "
            + $"({CertificateFiles.Sentence(e)}); make the directory writable or name another.",
            configured ?? "",
            e);

        async Task<DevelopmentCertificates> MakeIn(string place)
        {
            var made = new DevelopmentCertificates(place, _time, _logger) { Configured = configured ?? "" };
            await made.EnsureAsync(cancellationToken).ConfigureAwait(false);
            return made;
        }
    }

    /// <summary>Reports what must be configured and isn't.</summary>
    private List<string> Missing(CertificateSources sources)
    {
        var options = sources.Process;
        var problems = new List<string>();
        if (_serves && !options.HasIdentity)
        {
            problems.Add(
                $"{Key}:Path = '': a serving process needs a certificate. Set {Key}:Path to a PEM or PKCS #12 file, or {Key}:Subject to a certificate "
                + "in the operating system's store; "
                + (_environment.IsDevelopment()
                    ? $"or remove {Key}:TrustedCaPath, and development certificates are created."
                    : "or create one in the folder 'certs' with `rpcnet certs issue` (--agent for an agent). "
                        + $"In the Development environment (this is '{_environment.EnvironmentName}'), "
                        + $"certificates are created automatically. {StartupAdvice.ForTests}"));
        }

        if (_member && !AllowAnonymousCluster && options.TrustedCaPath is not { Length: > 0 } && options.Cluster.TrustedCaPath is not { Length: > 0 })
        {
            problems.Add(
                $"{Key}:Cluster:TrustedCaPath = '': members of a cluster must know each other's authority. Set it, or {Key}:TrustedCaPath, to "
                + $"a PEM file with the authority's certificate. With {Key}:Cluster:AllowAnonymous = true, every process that reaches the port can join.");
        }

        return problems;
    }

    /// <summary>Returns null if the certificates can't be used.</summary>
    private async Task<CertificateSet?> ReadAsync(
        CertificateReader reader, CertificateSources sources, CertificateSet? last, List<string> problems, CancellationToken cancellationToken)
    {
        var set = await reader.ReadAsync(sources, last, problems, cancellationToken).ConfigureAwait(false);
        if (!_environment.IsDevelopment() && set?.Identities.Any(static i => i.Certificate.Issuer == DevelopmentCertificates.AuthorityName) == true)
        {
            problems.Add(
                $"{Key}:Path = '{sources.Process.Path}': this is a development certificate, and its authority's private key "
                + $"is in the same folder. The environment is '{_environment.EnvironmentName}' and needs a certificate of your own authority.");
            return null;
        }

        return set;
    }

    /// <summary>Servers refuse such a certificate, or the call goes without it.</summary>
    private void WarnOfMissingUsage()
    {
        var set = Current;
        var presented = _clients.Select(client => set.OfClient(client)?.Identity ?? set.Client ?? set.Own).Append(_serves ? set.Client : set.Client ?? set.Own);
        foreach (var identity in presented.OfType<TlsIdentity>().Distinct().Where(static i => !CertificateFiles.AllowsClientAuthentication(i.Certificate)))
        {
            HostingLog.ClientUsageMissing(_logger, identity.Certificate.Subject, $"{Key}:Client");
        }
    }

    private void WarnOfExpiry()
    {
        foreach (var identity in Current.Identities)
        {
            var until = identity.Certificate.NotAfter.ToUniversalTime();
            if (until - ExpiryWarning < _time.GetUtcNow().UtcDateTime)
            {
                HostingLog.CertificateExpiresSoon(_logger, identity.Certificate.Subject, until);
            }
        }
    }
}
