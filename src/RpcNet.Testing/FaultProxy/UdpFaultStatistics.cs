namespace RpcNet.Testing.FaultProxy;

/// <summary>What a <see cref="UdpFaultProxy"/> has done to the datagrams of one direction so far.</summary>
/// <param name="Received">Datagrams that reached the proxy.</param>
/// <param name="Sent">Datagrams that it forwarded, duplicates included.</param>
/// <param name="SentBytes">Bytes in the forwarded datagrams.</param>
/// <param name="Waiting">Datagrams that are delayed at the moment.</param>
/// <param name="Lost">Datagrams dropped at random.</param>
/// <param name="Blackholed">Datagrams dropped because of <see cref="UdpFaults.Blackhole"/>.</param>
/// <param name="RateLimited">Datagrams dropped because the rate limit's queue was full.</param>
/// <param name="Duplicated">Datagrams sent twice.</param>
/// <param name="Reordered">Datagrams held back.</param>
/// <param name="Corrupted">Datagrams with a flipped bit.</param>
/// <param name="Truncated">Datagrams cut short.</param>
/// <param name="Unsendable">Datagrams that the system refused to send, for example because nothing listens at the destination.</param>
internal sealed record UdpFaultStatistics(
    long Received,
    long Sent,
    long SentBytes,
    long Waiting,
    long Lost,
    long Blackholed,
    long RateLimited,
    long Duplicated,
    long Reordered,
    long Corrupted,
    long Truncated,
    long Unsendable);
