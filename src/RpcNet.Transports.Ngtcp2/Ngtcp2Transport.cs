using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports.Ngtcp2.Internal.Endpoints;
using RpcNet.Transports.Ngtcp2.Internal.Io;
using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2;

/// <summary>The QUIC engine for Linux, over libngtcp2 and GnuTLS.</summary>
/// <remarks>
/// <para>
/// Each listener has threads for socket I/O and the protocol (<see cref="Ngtcp2TransportOptions.IoThreads"/>), and the outgoing connections
/// of a transport share others. The threads end with the last connection. The application's continuations run on its
/// synchronization context, or on the thread pool.
/// </para>
/// <para>
/// Certificates are validated on the thread pool, and the handshake waits for the result: a client completes it only if it accepts the
/// server, and a listener confirms it only if it accepts the client. For a client that is not accepted, <see cref="ConnectAsync"/> fails
/// with <see cref="TransportError.AuthenticationFailed"/>. With another QUIC implementation at the other end, the client may connect first
/// and then see the connection close with that error. A validator must return within the idle timeout, or the handshake fails.
/// </para>
/// <para>
/// A disposed listener keeps its socket while accepted connections are open. A new listener of the same process can use the address
/// meanwhile.
/// </para>
/// </remarks>
public sealed class Ngtcp2Transport : ITransport
{
    private readonly Ngtcp2TransportOptions _options;
    private readonly ILogger _logger;
    private readonly TimeProvider _timeProvider;
    private readonly byte[] _secret;
    private readonly Func<ReadOnlyMemory<byte>> _ticketSecret;
    private readonly ClientEndpoint _client;
    private int _checked;

    /// <summary>Creates the engine. The native libraries are loaded at first use.</summary>
    /// <param name="options">The settings of the engine; null for the defaults.</param>
    /// <param name="loggerFactory">Creates the logger for failed handshakes and internal errors; null logs nothing.</param>
    /// <param name="timeProvider">The clock; null for the system clock. Timers follow real time where this clock lags behind it.</param>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    public Ngtcp2Transport(
        Ngtcp2TransportOptions? options = null, ILoggerFactory? loggerFactory = null, TimeProvider? timeProvider = null)
    {
        _options = options ?? new Ngtcp2TransportOptions();
        _options.Validate();
        _logger = SafeLogger.Create<Ngtcp2Transport>(loggerFactory);
        _timeProvider = timeProvider ?? TimeProvider.System;
        _secret = _options.SecretKey.IsEmpty ? RandomNumberGenerator.GetBytes(32) : _options.SecretKey.ToArray();
        ReadOnlyMemory<byte> tickets = RandomNumberGenerator.GetBytes(32);
        _ticketSecret = _options.SessionTicketKey ?? (() => tickets);
        _client = new ClientEndpoint(_options, _secret, _logger, _timeProvider);
    }

    /// <summary>Whether the native libraries can be loaded on this machine.</summary>
    public static bool IsSupported => UnsupportedReason is null;

    /// <summary>Why the engine can't run on this machine and what to install; null if it can run.</summary>
    public static string? UnsupportedReason => NativeLibraries.UnsupportedReason;

    /// <summary>The version of libngtcp2, such as "1.11.0"; null if the library isn't loaded.</summary>
    public static string? LibraryVersion => NativeLibraries.Version;

    /// <inheritdoc/>
    public string Name => "Ngtcp2";

    /// <inheritdoc/>
    public bool CompletesOnCallersContext => true;

    /// <summary>The I/O threads of outgoing connections; null while there are none.</summary>
    internal LoopGroup? ClientLoops => _client.Loops;

    /// <inheritdoc/>
    public ValueTask<ITransportListener> ListenAsync(
        TransportListenerOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<ITransportListener>(cancellationToken);
        }

        CheckLibrary();
        return new(PortSearch.Listen(options, o => new Listener(o, _options, _secret, _ticketSecret, _logger, _timeProvider)));
    }

    /// <inheritdoc/>
    public async ValueTask<ITransportConnection> ConnectAsync(
        TransportConnectOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        cancellationToken.ThrowIfCancellationRequested();
        CheckLibrary();
        return await UnderscoreNames.ConnectAsync(
            ServerNames.ToAscii(options), async o => await _client.ConnectAsync(o, cancellationToken).ConfigureAwait(false)).ConfigureAwait(false);
    }

    private void CheckLibrary()
    {
        if (UnsupportedReason is { } reason)
        {
            throw new TransportException(TransportError.EngineUnavailable, reason);
        }

        if (Interlocked.Exchange(ref _checked, 1) == 0 && NativeLibraries.Loaded is { Warning: { } warning } library)
        {
            Ngtcp2Log.Vulnerable(_logger, library.Version, library.Path, warning);
        }
    }
}
