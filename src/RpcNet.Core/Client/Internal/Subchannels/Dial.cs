using Microsoft.Extensions.Logging;
using RpcNet.Framing;
using RpcNet.Transports;
using RpcNet.Transports.QuicAndTcp;

namespace RpcNet.Client.Internal;

/// <summary>One try to connect to a server: the handshake, the exchange of settings, and the check of its identity.</summary>
internal sealed partial class Dial(ITransport transport, RpcChannelOptions options, TimeProvider time, ILogger logger)
{
    /// <summary>With the default ConnectTimeout, a minute.</summary>
    private const int LateFactor = 12;

    private readonly TaskCompletionSource _late = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isAccepted;

    /// <summary>Whether the try goes on after ConnectTimeout if the server's machine has answered.</summary>
    public bool MayBeLate { get; init; }

    /// <summary>Completes when ConnectTimeout is over and the try goes on.</summary>
    public Task Late => _late.Task;

    public bool IsQuicRequired { get; init; }

    /// <summary>The failure of the previous try, so that a repeated one isn't logged again.</summary>
    public RpcFaultException? LastFailure { get; init; }

    /// <summary>Gets each connection as soon as its engine has made it, even if the server then turns it away.</summary>
    public Action<ITransportConnection>? OnAccepted { get; init; }

    /// <summary>Whether the server has accepted the connection. If it sends no settings, it may be starting.</summary>
    public bool IsAccepted => _isAccepted;

    /// <summary>Says why a try has failed, as the end of a sentence.</summary>
    public static string Describe(Exception e) => e switch
    {
        TransportException { Error: TransportError.ApplicationProtocolMismatch } =>
            $"it doesn't support the protocol '{RpcProtocol.Alpn}' ({e.Message})",
        TransportException t => Faults.Describe(t),
        _ => e.Message.TrimEnd('.'),
    };

    /// <summary>Whether a try has failed at the server's limit on connections. This client's other one may have the place.</summary>
    public static bool IsRefusedAtLimit(Exception? e) =>
        e is RpcFaultException { InnerException: TransportException { ApplicationErrorCode: RpcErrorCode.LimitExceeded } }
            or TransportException { ApplicationErrorCode: RpcErrorCode.LimitExceeded };

    /// <summary>Whether a running server has failed the handshake or turned this client away. Haste would only load it.</summary>
    public static bool IsRejection(RpcFaultException? failure) => failure?.InnerException
        is TransportException { Error: TransportError.AuthenticationFailed or TransportError.ApplicationProtocolMismatch }
        or TransportException { ApplicationErrorCode: RpcErrorCode.Unauthorized or RpcErrorCode.LimitExceeded };

    public async Task<ClientConnection> RunAsync(CancellationToken cancellationToken)
    {
        if (options.PrepareTls is { } prepare)
        {
            await prepare(cancellationToken).ConfigureAwait(false);
        }

        var factor = MayBeLate ? LateFactor : 1;
        using var limit = new ConnectLimit(options.EndPoint, options.ConnectTimeout, factor, _late.SetResult, time, cancellationToken);
        try
        {
            var defersIdleTimeout = options.PauseTimeout != TimeSpan.Zero;
            var started = await StartAsync(defersIdleTimeout, limit).ConfigureAwait(false);
            if (!started.Pauses.IsIgnoredByPeer)
            {
                return started;
            }

            await started.CloseAsync("The server needs the idle timeout in the handshake.").ConfigureAwait(false);
            return await StartAsync(defersIdleTimeout: false, limit).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.HasExpired)
        {
            throw CreateTimeout();
        }
    }

    /// <summary>Creates the error of a caller that has waited for ConnectTimeout.</summary>
    public TransportException CreateTimeout()
    {
        var hint = _isAccepted ? ". The server accepted the connection, so its application may still be starting" : "";
        return new(TransportError.HandshakeTimeout, $"no answer within {options.ConnectTimeout.TotalSeconds:0.###} s{hint}");
    }

    private async Task<ClientConnection> StartAsync(bool defersIdleTimeout, ConnectLimit limit)
    {
        var connectOptions = CreateOptions(defersIdleTimeout);
        var connection = await limit.ConnectAsync(transport, connectOptions).ConfigureAwait(false);
        _isAccepted = true;
        OnAccepted?.Invoke(connection);
        var started = await ClientConnection.StartAsync(connection, options, time, logger, limit.Token).ConfigureAwait(false);
        if (FindRefusal(started.Peer) is not { } refusal)
        {
            return await AvoidTranslationAsync(started, connectOptions, limit.Token).ConfigureAwait(false);
        }

        // Other servers take the calls, so no caller may ever see this fault.
        if (refusal.Message != LastFailure?.Message)
        {
            LogStranger(logger, refusal.Message);
        }

        await started.CloseAsync(refusal.Message).ConfigureAwait(false);
        throw refusal;
    }

    /// <summary>Returns why this client doesn't call a server; null if it does.</summary>
    private RpcFaultException? FindRefusal(PeerSettings server)
    {
        if (options.Resolved?.Expected?.FindMismatch(server.Member) is { } mismatch)
        {
            return Faults.Unreachable($"Cannot connect to {options.EndPoint}: {RpcText.ToPrintable(mismatch)}.");
        }

        if (!OldPeers.Includes(server, options.IsServerInCluster))
        {
            return null;
        }

        var cause = new TransportException(TransportError.ApplicationProtocolMismatch, OldPeers.Describe("the server"));
        return Faults.Unreachable($"Cannot connect to {options.EndPoint}: {cause.Message}.", cause);
    }

    /// <summary>Changes to TCP if QUIC has come through a load balancer. If TCP fails, QUIC is better than nothing.</summary>
    private async Task<ClientConnection> AvoidTranslationAsync(
        ClientConnection first, TransportConnectOptions connectOptions, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        ClientConnection second;
        try
        {
            var finding = QuicAndTcpTransport.FindSaferAsync(
                transport, first.Transport, first.Peer.OwnAddress, connectOptions, limit.Token);
            if (await finding.ConfigureAwait(false) is not { } safer)
            {
                return first;
            }

            // TCP may have reached another replica, which is still starting.
            timeout.CancelAfter(TranslatedAddresses.TimeForTcp(connectOptions));
            second = await ClientConnection.StartAsync(safer, options, time, logger, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is TransportException or RpcFaultException or OperationCanceledException || e.IsOutOfMemory())
        {
            return first;
        }

        await first.CloseAsync("The server is called by TCP.").ConfigureAwait(false);
        return second;
    }

    private TransportConnectOptions CreateOptions(bool defersIdleTimeout) => new()
    {
        // A member's address leads to that member alone.
        AvoidsTranslation = options.Resolved?.Expected is null,
        DefersIdleTimeout = defersIdleTimeout,
        Memory = options.Memory,
        RequireQuic = IsQuicRequired,
        EndPoint = options.EndPoint,
        Tls = options.Tls.For(options.Resolved?.HostName, options.Resolved?.ServerId),
        ApplicationProtocols = [RpcProtocol.Alpn],
        IdleTimeout = options.IdleTimeout,
        KeepAliveInterval = options.KeepAliveInterval,
        HandshakeTimeout = options.ConnectTimeout,
        MaxInboundBidirectionalStreams = 0,
        StreamReceiveWindow = options.StreamReceiveWindow,
        ConnectionReceiveWindow = options.ConnectionReceiveWindow,
        MaxInboundUnidirectionalStreams = options.Limits.Lanes + 1 + WireLimits.MaxResponseStreams(options.Limits.CallsPerConnection),
        DefaultCloseErrorCode = RpcErrorCode.NoError,
        DefaultStreamErrorCode = RpcErrorCode.Cancelled,
    };

    [LoggerMessage(1007, LogLevel.Warning, "A server isn't the expected member, or is too old, so it gets no calls. {Reason}")]
    private static partial void LogStranger(ILogger logger, string reason);
}
