using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Hosting.Configuration;
using RpcNet.Serialization;
using RpcNet.Transports;
using RpcNet.Validation;

namespace RpcNet.Hosting;

/// <summary>The target of a client, and how the client calls it. Configuration section <c>RpcNet:Clients:&lt;name&gt;</c>.</summary>
public sealed class RpcClientOptions
{
    private static readonly RpcClientOptions Defaults = new();
    private static readonly string[] DefaultClaims = [ClaimTypes.Name, ClaimTypes.NameIdentifier, "sub", ClaimTypes.Role];

    private IRpcSerializer _serializer = MessagePackRpcSerializer.Default;

    /// <summary>The servers that this client calls.</summary>
    /// <value>
    /// An address such as <c>10.0.0.5:16000</c> or <c>orders.example:16000</c>, where a name stands for all of its addresses; members of
    /// this process's cluster, selected by tags, such as <c>cluster:role=worker</c>; or, outside the cluster, the workers that a director
    /// reports, such as <c>director:10.0.0.5:16000?role=worker</c>. Separate several directors with commas. A member can also
    /// call agents, such as <c>agents:gpu=true</c>. A URL such as <c>wss://shop.example/rpc</c> leads through a WebSocket.
    /// </value>
    public string? Target { get; set; }

    /// <summary>The name that the server's certificate must be valid for.</summary>
    /// <value>A DNS name or IP address; null (the default) uses the host name in the target.</value>
    public string? TargetHost { get; set; }

    /// <summary>The number of connections to each server. Calls are spread over them. Many streams get further connections.</summary>
    /// <value>1 … 64; default 1.</value>
    [AllowedRange(1, 64)]
    public int Connections { get; set; } = 1;

    /// <summary>The time allowed for establishing a connection.</summary>
    /// <value>10 ms … 5 min; default 5 s.</value>
    [AllowedRange("00:00:00.01", "00:05:00")]
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>The timeout of calls without one of their own.</summary>
    /// <value>1 ms … 1 day; null (the default): none.</value>
    [AllowedRange("00:00:00.001", "1.00:00:00")]
    public TimeSpan? DefaultTimeout { get; set; }

    /// <summary>
    /// The largest response, or item of a response stream, that this client accepts, in bytes. Raise it if servers send larger ones. The
    /// server's settings limit the size of requests.
    /// </summary>
    /// <value>1,024 … 1,073,741,824; null (the default): the value of RpcNet:Server:MaxMessageBytes in this process, 4,194,304.</value>
    [AllowedRange(1024, 1_073_741_824)]
    public int? MaxResponseBytes { get; set; }

    /// <summary>
    /// The certificate that this client presents. Its <c>TrustedCaPath</c> says which servers the client trusts. Set it to call servers of
    /// another organization.
    /// </summary>
    /// <value>A name in RpcNet:Certificates:Names. Default null: the same as the process's other clients.</value>
    public string? Certificate { get; set; }

    /// <summary>How calls are spread over several servers.</summary>
    /// <value>Default: not set. Then the defaults apply or, for a target "cluster:…", RpcNet:Cluster:Balancing.</value>
    public RpcBalancingOptions? Balancing { get; set; }

    /// <summary>When a failed or slow call is sent again.</summary>
    public RpcRetryOptions Retries { get; set; } = new();

    internal List<Func<IServiceProvider, IRpcFilter>> Filters { get; } = [];

    internal Func<IServiceProvider, CancellationToken, ValueTask<string>>? GetToken { get; private set; }

    /// <summary>They add the client's token to the metadata of its questions to directors.</summary>
    internal List<Func<RpcMetadata, IServiceProvider, CancellationToken, ValueTask>> Credentials { get; } = [];

    internal UpgradeCallbacks Upgrade { get; } = new();

    internal HashSet<string> ForwardedKeys { get; } = new(StringComparer.OrdinalIgnoreCase);

    internal HashSet<string> ForwardedClaims { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the claims that an earlier hop has chosen are passed on too.</summary>
    internal bool KeepsClaims { get; private set; }

    internal bool ForwardsUser => ForwardedClaims.Count > 0;

    internal bool ForwardsContext => ForwardsUser || ForwardedKeys.Count > 0;

    /// <summary>The claims that a call carries, also if WithUser names its user.</summary>
    internal IEnumerable<string> ClaimsOfUsers => ForwardsUser ? ForwardedClaims : DefaultClaims;

    /// <summary>Whether a call depends on the scope that the client is injected in.</summary>
    internal bool NeedsScope => Filters.Count > 0 || GetToken is not null || ForwardsContext;

    internal bool HasCertificate => Certificate is { Length: > 0 };

    /// <summary>
    /// Whether the client needs its own connections, because they differ from those of the cluster's registry.
    /// </summary>
    internal bool NeedsOwnConnections => Filters.Count > 0
        || GetToken is not null
        || TargetHost is { Length: > 0 }
        || HasCertificate
        || Connections != Defaults.Connections
        || ConnectTimeout != Defaults.ConnectTimeout
        || MaxResponseBytes is not null
        || _serializer != Defaults._serializer;

    /// <summary>Runs a filter around this client's calls, inside the filters added before.</summary>
    /// <remarks>The filter runs once for each call. Retries happen inside it.</remarks>
    /// <returns>These options.</returns>
    public RpcClientOptions AddFilter(IRpcFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        Filters.Add(_ => filter);
        return this;
    }

    /// <summary>Runs a filter around this client's calls.</summary>
    /// <remarks>Dependency injection creates it once if it takes only singletons, and otherwise with each injected client.</remarks>
    /// <returns>These options.</returns>
    public RpcClientOptions AddFilter<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TFilter>()
        where TFilter : class, IRpcFilter
    {
        Filters.Add(static root => root.GetRequiredService<SharedServices>().CanShare(typeof(TFilter))
            ? Create(root)
            : new ScopedFilter(typeof(TFilter), Create, root));
        return this;

        static IRpcFilter Create(IServiceProvider services) => ActivatorUtilities.GetServiceOrCreateInstance<TFilter>(services);
    }

    /// <summary>Sends a bearer token with each call that has no "authorization" metadata of its own.</summary>
    /// <param name="getToken">
    /// Returns the token, without "Bearer". It's called for each call, so it should keep the token until shortly before it expires. The services are
    /// those of the scope that the client was injected in. Without one, and for questions to a director, they have a new scope.
    /// </param>
    /// <returns>These options.</returns>
    public RpcClientOptions AddBearerToken(Func<IServiceProvider, CancellationToken, ValueTask<string>> getToken)
    {
        ArgumentNullException.ThrowIfNull(getToken);
        Credentials.Add(AddTokenAsync);
        GetToken ??= getToken;
        return this;

        async ValueTask AddTokenAsync(RpcMetadata metadata, IServiceProvider scope, CancellationToken cancellationToken)
        {
            if (!metadata.TryGet("authorization", out _))
            {
                metadata.Add("authorization", $"Bearer {await getToken(scope, cancellationToken).ConfigureAwait(false)}");
            }
        }
    }

    /// <summary>Passes on metadata of the call that is being handled, or headers of the HTTP request.</summary>
    /// <remarks>
    /// A call's own values win. Outside of a call or request, and after its end, nothing is passed on. For a target "agents:", these keys
    /// also cross between HTTP callers and the agent, in both directions.
    /// </remarks>
    /// <param name="keys">The keys, such as "tenant".</param>
    /// <exception cref="ArgumentException">A key isn't valid.</exception>
    public RpcClientOptions ForwardMetadata(params string[] keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ForwardedKeys.UnionWith(keys.Length > 0 && keys.All(OutsideHeaders.IsKey)
            ? keys
            : throw new ArgumentException("Name one or more keys, with only ASCII letters, digits, '-', '_' and '.'.", nameof(keys)));
        return this;
    }

    /// <summary>
    /// Makes each call with the rights of the user of the scope that the client was injected in, and never with this process's rights.
    /// The scope of a running request, call, hub or Blazor circuit has a user. Anywhere else, as in a singleton, the call is anonymous.
    /// </summary>
    /// <remarks>
    /// The servers must call AcceptForwardedUsers, and be members of this process's cluster. To name a user yourself,
    /// call WithUser on the client.
    /// </remarks>
    /// <param name="claimTypes">
    /// The claims to pass on. Without any: the name, the id, the roles, and the claims that were forwarded to this process.
    /// <see cref="ClaimTypes.Name"/> and <see cref="ClaimTypes.Role"/> also stand for the types that the user's identity has for them.
    /// </param>
    public RpcClientOptions ForwardUser(params string[] claimTypes)
    {
        ArgumentNullException.ThrowIfNull(claimTypes);
        Array.ForEach(claimTypes, static type => ArgumentException.ThrowIfNullOrEmpty(type, nameof(claimTypes)));
        KeepsClaims |= claimTypes is [];
        ForwardedClaims.UnionWith(claimTypes is [] ? DefaultClaims : claimTypes);
        return this;
    }

    /// <summary>Sets headers on the request that opens a WebSocket, for example for an ingress that needs a token.</summary>
    /// <param name="configure">
    /// Runs before each attempt to connect to a "ws://" or "wss://" URL, after the callbacks added before, and possibly several times at
    /// once. If it throws or takes longer than <see cref="ConnectTimeout"/>, the attempt fails, and calls report Unavailable.
    /// Only "wss://" encrypts the headers.
    /// </param>
    /// <returns>These options.</returns>
    public RpcClientOptions ConfigureUpgrade(Func<WebSocketUpgradeContext, CancellationToken, ValueTask> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        Upgrade.Add(configure);
        return this;
    }

    /// <summary>Uses another serializer instead of MessagePack.</summary>
    /// <returns>These options.</returns>
    public RpcClientOptions UseSerializer(IRpcSerializer serializer)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        _serializer = serializer;
        return this;
    }

    /// <summary>Copies all values from other options.</summary>
    internal void CopyFrom(RpcClientOptions other)
    {
        foreach (var property in typeof(RpcClientOptions).GetProperties())
        {
            property.SetValue(this, property.GetValue(other));
        }

        Filters.AddRange(other.Filters);
        GetToken ??= other.GetToken;
        ForwardedKeys.UnionWith(other.ForwardedKeys);
        ForwardedClaims.UnionWith(other.ForwardedClaims);
        KeepsClaims |= other.KeepsClaims;
        Credentials.AddRange(other.Credentials);
        Upgrade.AddRange(other.Upgrade);
        _serializer = other._serializer;
    }

    // This is a method because the configuration binder treats every property as a setting.
    internal IRpcSerializer GetSerializer() => _serializer;
}
