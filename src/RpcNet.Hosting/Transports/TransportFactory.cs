using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Transports;

/// <summary>
/// Chooses among the engines in the order of preference: design/decisions/0013-auto-prefers-ngtcp2-on-linux.md and
/// 0020-tcp-has-a-framing-of-its-own.md.
/// </summary>
internal sealed class TransportFactory(ILoggerFactory loggers, TimeProvider time, IReadOnlyList<TransportCandidate> candidates) : IRpcTransportFactory
{
    private bool _hasWarnedOfSettings;

    public TransportFactory(ILoggerFactory loggers, TimeProvider time, RpcNetTransportOptions options, TlsPolicy tls, Func<TransportKeys> keys)
        : this(
        loggers,
        time,
        [
            new(
                RpcTransportEngine.Ngtcp2,
                static () => OperatingSystem.IsLinux() ? Ngtcp2Transport.UnsupportedReason : "ngtcp2 needs Linux",
                () => new Ngtcp2Transport(CreateOptions(options, keys()), loggers, time),
                []),
            new(
                RpcTransportEngine.SystemNetQuic,
                static () => SystemNetQuicTransport.UnsupportedReason,
                () => CreateSystemNetQuic(options, loggers),
                [.. options.ListUnsupported(RpcTransportEngine.SystemNetQuic)]),
            new(
                RpcTransportEngine.Tcp,
                () => tls.UnsupportedReason,
                () => new TcpTransport(loggers, time) { Platform = tls.Platform, AllowTls12 = tls.AllowsTls12 },
                [.. options.ListUnsupported(RpcTransportEngine.Tcp)]),
        ])
    {
    }

    internal static SystemNetQuicTransport CreateSystemNetQuic(RpcNetTransportOptions options, ILoggerFactory loggers) => new(loggers)
    {
        UsesBbr = options.CongestionControl == Ngtcp2CongestionControl.Bbr,
        AlwaysRetries = options.RequireAddressValidation,
    };

    internal static Ngtcp2TransportOptions CreateOptions(RpcNetTransportOptions options, TransportKeys keys) => new()
    {
        IoThreads = options.IoThreads,
        InlineShortCalls = options.InlineShortCalls,
        CongestionControl = options.CongestionControl,
        Retry = options.RequireAddressValidation ? Ngtcp2RetryPolicy.Always : Ngtcp2RetryPolicy.UnderLoad,
        SecretKey = keys.Resets,
        SessionTicketKey = keys.Tickets.IsEmpty ? null : () => keys.Tickets,
    };

    public ITransport Create(RpcTransportEngine engine)
    {
        var considered = candidates.Where(c => engine == RpcTransportEngine.Auto || c.Engine == engine).ToList();
        var reasons = considered.ToDictionary(static c => c, static c => c.UnsupportedReason()?.TrimEnd('.'));
        if (considered.Find(c => reasons[c] is null) is not { } preferred)
        {
            throw new RpcNetStartupException(
                $"{RpcNetOptions.SectionName}:Transport:Engine = '{engine}': "
                + (considered.Count > 1 ? "no engine can be loaded here. " : "this engine can't be loaded here. ")
                + $"{Describe(reasons)}.");
        }

        var unusable = preferred.Impossible.Select(static s => $"{RpcNetOptions.SectionName}:Transport:{s}").ToList();
        if (engine != RpcTransportEngine.Auto)
        {
            if (unusable.Count > 0)
            {
                throw new RpcNetStartupException([.. unusable.Select(setting =>
                    $"{setting}: the engine in use, {engine}, doesn't have this setting. "
                    + $"Remove it, or set {RpcNetOptions.SectionName}:Transport:Engine to Auto.")]);
            }

            return preferred.Create();
        }

        // The same settings go to machines with different engines.
        if (unusable.Count > 0 && !Interlocked.Exchange(ref _hasWarnedOfSettings, true))
        {
            var logger = SafeLogger.Create(loggers, HostingLog.Category);
            HostingLog.EngineLacksSettings(logger, preferred.Engine.ToString(), string.Join(", ", unusable));
        }

        if (preferred.Engine == RpcTransportEngine.Tcp)
        {
            HostingLog.TcpInsteadOfQuic(SafeLogger.Create(loggers, HostingLog.Category), Describe(reasons));
            return preferred.Create();
        }

        return considered.Find(static c => c.Engine == RpcTransportEngine.Tcp) is { } tcp && reasons[tcp] is null
            ? new QuicAndTcpTransport(preferred.Create(), tcp.Create(), loggers, time)
            : preferred.Create();
    }

    private static string Describe(IReadOnlyDictionary<TransportCandidate, string?> reasons) =>
        string.Join("; ", reasons.Where(static r => r.Value is not null).Select(static r => $"{r.Key.Engine}: {r.Value}"));
}

/// <summary>An engine that may or may not run here.</summary>
/// <param name="Engine">Its name in the configuration.</param>
/// <param name="UnsupportedReason">Why it cannot run here and what to install; null when it can.</param>
/// <param name="Create">Makes it.</param>
/// <param name="Impossible">Settings in the configuration that it doesn't have.</param>
internal sealed record TransportCandidate(
    RpcTransportEngine Engine, Func<string?> UnsupportedReason, Func<ITransport> Create, IReadOnlyList<string> Impossible);
