using Microsoft.Extensions.Logging;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>What the process on a host needs to know.</summary>
/// <param name="System">The id of an <see cref="OutageSystem"/>.</param>
/// <param name="Address">The host's IP address, or the address that its server listens on.</param>
/// <param name="Servers">The IP addresses of all servers that the process knows.</param>
/// <param name="Certificates">The folder with tls.crt, tls.key and ca.crt.</param>
/// <param name="LogLevel">What the process writes to its standard error.</param>
internal sealed record HostPlan(string System, string Address, string[] Servers, string Certificates, LogLevel LogLevel)
{
    public const int Port = 16000;

    /// <summary>Whether gRPC adds a connection when the others are full, and waits for slow handshakes.</summary>
    public bool TunesGrpc { get; init; }

    /// <summary>Whether RpcNet's caller presents no certificate. The caller of gRPC never presents one.</summary>
    public bool IsAnonymous { get; init; }

    /// <summary>The data that a server keeps for itself.</summary>
    public int OwnMebibytes { get; init; }

    /// <summary>The address at which the server, as an agent, dials the caller; null if the caller dials.</summary>
    public string? Hub { get; init; }

    /// <summary>The host's index in <see cref="Servers"/>; -1 for the caller.</summary>
    public int Number => Array.IndexOf(Servers, Address);

    public void Configure(ILoggingBuilder logging) => logging
        .ClearProviders()
        .SetMinimumLevel(LogLevel)
        .AddFilter("Microsoft.AspNetCore", LogLevel.Warning)
        .AddConsole(static console => console.LogToStandardErrorThreshold = LogLevel.Trace)
        .AddSimpleConsole(static format =>
        {
            format.SingleLine = true;
            format.TimestampFormat = "HH:mm:ss.fff ";
        });
}
