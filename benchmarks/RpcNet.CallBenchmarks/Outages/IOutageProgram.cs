using Microsoft.Extensions.Hosting;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>What a system runs on one host: a server or the caller.</summary>
internal interface IOutageProgram
{
    /// <summary>Builds a server that isn't started yet. Its handlers are those of <see cref="OutageWork"/>.</summary>
    IHost CreateServer();

    /// <summary>Starts a caller.</summary>
    Task<IOutageCalls> StartCallerAsync();
}

/// <summary>The calls of the load. Each unary call returns the number of the server that answered.</summary>
internal interface IOutageCalls : IAsyncDisposable
{
    /// <summary>The protocols of the open connections, such as "quic".</summary>
    string Protocols { get; }

    /// <summary>Whether a connection doesn't use the protocol that the system prefers.</summary>
    bool HasFallenBack { get; }

    /// <summary>An idempotent call.</summary>
    Task<int> ReadAsync(TimeSpan timeout);

    /// <summary>A call that must not run twice.</summary>
    Task<int> WriteAsync(long id, TimeSpan timeout);

    /// <summary>A long call that must not run twice.</summary>
    Task<int> WorkAsync(long id, TimeSpan length, TimeSpan timeout);

    /// <summary>A stream of the numbers from 0 up.</summary>
    IAsyncEnumerable<int> CountAsync(long id, int items, TimeSpan timeout);

    /// <summary>A call with a large request that must not run twice.</summary>
    Task<int> UploadAsync(long id, byte[] payload, TimeSpan timeout);

    /// <summary>A stream with one item, which then stays open until it's canceled.</summary>
    IAsyncEnumerable<int> SubscribeAsync(TimeSpan timeout, CancellationToken cancellationToken);

    /// <summary>Opens another channel with the same settings and its own connections. The caller disposes it.</summary>
    /// <param name="server">The server's name or IP address.</param>
    IOutageCalls OpenChannel(string server);
}
