using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>Many clients of one server. Each is a channel that stays open until the process ends.</summary>
/// <remarks>A client's result is its first answer or its last failure, and counts as one write.</remarks>
internal sealed class RestartStorm(IOutageCalls calls, string server)
{
    /// <summary>How long a client tries to get an answer.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(100);

    private const int Clients = 500;

    // Few enough that the first connections are no storm themselves.
    private const int ConnectsAtOnce = 10;

    // Without a pause, calls that fail at once would take the processors from the handshakes.
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly List<IOutageCalls> _clients = [];

    /// <summary>Opens the channels, a few at a time, and gets an answer on each.</summary>
    public async Task<OutageCall[]> ConnectAsync()
    {
        var start = Stopwatch.GetTimestamp();
        List<OutageCall> results = [];
        while (_clients.Count < Clients)
        {
            var added = Enumerable.Range(0, ConnectsAtOnce).Select(_ => calls.OpenChannel(server)).ToList();
            _clients.AddRange(added);
            results.AddRange(await Task.WhenAll(added.Select(client => WriteUntilAnsweredAsync(client, start))));
        }

        return [.. results];
    }

    /// <summary>Lets all clients call at the same time.</summary>
    public Task<OutageCall[]> ReconnectAsync()
    {
        var start = Stopwatch.GetTimestamp();
        return Task.WhenAll(_clients.Select(client => Task.Run(() => WriteUntilAnsweredAsync(client, start))));
    }

    private static async Task<OutageCall> WriteUntilAnsweredAsync(IOutageCalls client, long start)
    {
        while (true)
        {
            // A call gets all the time that is left, so that only a system's own limits end its handshakes.
            var timeout = FindRest() > RetryPause ? FindRest() : RetryPause;
            var call = await OutageCall.MakeAsync(
                CallKind.Write, start, () => client.WriteAsync(OutageCall.NextId(), timeout));
            if (call.Failure is null || FindRest() <= RetryPause)
            {
                return call;
            }

            await Task.Delay(RetryPause);
        }

        TimeSpan FindRest() => Limit - Stopwatch.GetElapsedTime(start);
    }
}
