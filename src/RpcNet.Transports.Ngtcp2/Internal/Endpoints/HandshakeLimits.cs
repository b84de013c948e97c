using System.Net;
using RpcNet.Transports.Ngtcp2.Internal.Io;

namespace RpcNet.Transports.Ngtcp2.Internal.Endpoints;

/// <summary>Limits what clients without a connection can make a listener do. All of its threads count together. Any thread.</summary>
internal sealed class HandshakeLimits(Ngtcp2TransportOptions engine, LoopClock clock)
{
    // Limits the answers to packets of unknown connections, so that they can't be used for an attack.
    private const int StatelessAnswersPerSecond = 1000;

    private readonly Lock _gate = new();
    private readonly FailedHandshakes _failed = new();
    private readonly ClientLimit _proven = new(ForStatedThreads(engine, engine.MaxHalfOpenConnections));
    private ulong _statelessSecond;
    private int _statelessAnswers;

    /// <summary>The number of handshakes in progress.</summary>
    public int HalfOpen { get; private set; }

    /// <summary>Whether no further handshake can begin now.</summary>
    public bool IsFull => HalfOpen >= ForStatedThreads(engine, engine.MaxHalfOpenConnections);

    /// <summary>Whether a client must prove its address first.</summary>
    public bool NeedsRetry()
    {
        if (engine.Retry != Ngtcp2RetryPolicy.UnderLoad)
        {
            return engine.Retry == Ngtcp2RetryPolicy.Always;
        }

        // Failed handshakes count too: each costs a key exchange and a signature, but is half-open only for a moment.
        lock (_gate)
        {
            return HalfOpen + _failed.Recent(clock.Read()) >= ForStatedThreads(engine, engine.RetryThreshold);
        }
    }

    /// <summary>Counts a handshake, if there's room for it.</summary>
    /// <param name="provenAddress">
    /// The client's address, if the client has proved it. One address can have half of the handshakes in progress. Other clients aren't
    /// counted by address, because an attacker could forge an address to lock out the real client.
    /// </param>
    public bool TryBegin(IPAddress? provenAddress)
    {
        lock (_gate)
        {
            if (IsFull || (provenAddress is not null && _proven.TryEnter(provenAddress) is not null))
            {
                return false;
            }

            HalfOpen++;
            return true;
        }
    }

    public void End(IPAddress? provenAddress)
    {
        lock (_gate)
        {
            HalfOpen--;
            if (provenAddress is not null)
            {
                _proven.Leave(provenAddress);
            }
        }
    }

    /// <summary>See <see cref="FailedHandshakes.Add"/>.</summary>
    public bool AddFailure(out int unlogged)
    {
        lock (_gate)
        {
            return _failed.Add(clock.Read(), out unlogged);
        }
    }

    /// <summary>Counts an answer to a packet of an unknown connection. Returns whether it may be sent.</summary>
    public bool MayAnswer()
    {
        lock (_gate)
        {
            var second = clock.Read() / 1_000_000_000;
            if (second != _statelessSecond)
            {
                _statelessSecond = second;
                _statelessAnswers = 0;
            }

            return ++_statelessAnswers <= ForStatedThreads(engine, StatelessAnswersPerSecond);
        }
    }

    // The default limits don't depend on the machine's size.
    private static int ForStatedThreads(Ngtcp2TransportOptions engine, int limit) =>
        int.CreateSaturating((long)limit * Math.Max(1, engine.IoThreads));
}
