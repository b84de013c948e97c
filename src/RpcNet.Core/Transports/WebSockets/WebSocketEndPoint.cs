using RpcNet.Input;

namespace RpcNet.Transports;

/// <summary>The URL of a route that MapRpcNetWebSocket has mapped.</summary>
internal sealed class WebSocketEndPoint(Uri url, TcpTransport engine) : CarriedEndPoint
{
    private const string Rule = "must be a URL such as \"wss://shop.example/rpc\"";

    /// <summary>Longer than the default maxConnectionAge, so that a renewed connection doesn't begin with a dead address.</summary>
    private static readonly TimeSpan s_addressMemory = TimeSpan.FromMinutes(5);

    public Uri Url => url;

    public TcpTransport Engine => engine;

    /// <summary>Looks up names, as it does for targets with a name and a port.</summary>
    public ITransport Resolver { get; init; } = engine;

    /// <summary>The application's headers for the upgrade request; null for none.</summary>
    public UpgradeHeaders? Headers { get; init; }

    /// <summary>The addresses that have failed or lost a race. They're tried last.</summary>
    public RecentFailures PassedOver { get; } = new(engine.Time, s_addressMemory);

    /// <summary>An ingress may start another instance, so a call waits as long as an upgrade may take by default.</summary>
    public override TimeSpan? ReconnectTime => TimeSpan.FromSeconds(60);

    public override bool LimitsItsOwnTime => true;

    /// <summary>Whether a text has the scheme ws or wss. "ws:16000" is a host and a port.</summary>
    public static bool Matches(string text) =>
        TypedText.Clean(text).ToUpperInvariant().Split(':', 2) is ["WS" or "WSS", _] && !AddressText.Read(text).IsValid;

    public static Reading<Uri> Read(string text)
    {
        text = TypedText.Clean(text);
        return !Matches(text) || !Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Port == 0 ? Reading.Refuse<Uri>(Rule)
            : url.UserInfo.Length > 0 ? Reading.Refuse<Uri>($"{Rule}, without a user or password. Use a certificate or a token")
            : url.Fragment.Length > 0 || text.Any(char.IsWhiteSpace) ? Reading.Refuse<Uri>($"{Rule}, without '#' or spaces")
            : url.AbsolutePath.Contains("://", StringComparison.Ordinal) ? Reading.Refuse<Uri>($"{Rule}. Give one URL, not a list")
            : new(url);
    }

    /// <summary>Leaves out the query, which may have a secret.</summary>
    public static string Format(Uri url) => url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);

    public override string ToString() => Format(url);

    public override async ValueTask<ITransportConnection> ConnectAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        var own = options.With(this, options.Tls.For(url.IdnHost, id: null));
        own.Validate();
        engine.ThrowIfUnsupported();
        cancellationToken.ThrowIfCancellationRequested();
        return await HeldUpgrade.ConnectAsync(() => new WebSocketDial(this, own), own.HandshakeTimeout, engine.Time, cancellationToken)
            .ConfigureAwait(false);
    }
}
