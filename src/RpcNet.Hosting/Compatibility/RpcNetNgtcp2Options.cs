using System.ComponentModel;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Hosting;

/// <summary>Options of 0.1. Use RpcNetTransportOptions.</summary>
[Obsolete("Use RpcNetTransportOptions."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RpcNetNgtcp2Options
{
    /// <summary>Forwards to CongestionControl.</summary>
    public Ngtcp2CongestionControl CongestionControl { get => Owner.CongestionControl; set => Owner.CongestionControl = value; }

    /// <summary>Forwards to the engine.</summary>
    public Ngtcp2RetryPolicy Retry { get => Owner.Retry; set => Owner.Retry = value; }

    /// <summary>Forwards to IoThreads.</summary>
    public int IoThreads { get => Owner.IoThreads; set => Owner.IoThreads = value; }

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public TimeSpan BusyPoll { get; set; } = TimeSpan.FromMicroseconds(50);

    /// <summary>Forwards to the engine.</summary>
    public bool SessionTickets { get => Owner.SessionTickets; set => Owner.SessionTickets = value; }

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public bool AcceptEarlyData { get; set; }

    /// <summary>Has no effect.</summary>
    [Obsolete(Obsoletions.NoEffect)]
    public int KeyUpdateBytes { get; set; }

    internal RpcNetTransportOptions Owner { get; init; } = new();
}
