using RpcNet.Transports.Ngtcp2.Internal.Connections;
using RpcNet.Transports.Tests.Conformance;

namespace RpcNet.Transports.Tests.Ngtcp2;

/// <summary>Skips time. Real time passes too, because pacing and delayed acknowledgements need it.</summary>
internal sealed class Ngtcp2IdleClock(AheadClock clock, CancellationToken limit) : VirtualIdleClock(limit)
{
    protected override void Advance(TimeSpan time) => clock.Advance(time);

    protected override async Task WhenQuietAsync(ITransportConnection[] ends, Action action)
    {
        var client = (Connection)ends[0];
        var server = (Connection)ends[1];
        var hasRun = false;
        while (true)
        {
            await RunOnLoopAsync(client, RunIfBothAreQuiet).WaitAsync(Limit);
            if (hasRun)
            {
                return;
            }

            if (client.Closed.IsCompleted || server.Closed.IsCompleted)
            {
                action();
                return;
            }

            await Task.Delay(Eventually.Patience.Interval, Limit);
        }

        // The client's I/O thread waits for the server's, so that neither sends between the check and the action.
        void RunIfBothAreQuiet()
        {
            if (client.Native.BytesInFlight == 0)
            {
                RunOnLoopAsync(server, RunIfServerIsQuiet).Wait(CancellationToken.None);
            }
        }

        void RunIfServerIsQuiet()
        {
            if (server.Native.BytesInFlight == 0)
            {
                action();
                hasRun = true;
            }
        }
    }

    protected override async Task RunTimersAsync(ITransportConnection[] ends)
    {
        foreach (var end in ends.Cast<Connection>())
        {
            // The first command wakes the loop. The second runs when that turn, with its timers, is over.
            await RunOnLoopAsync(end, static () => { }).WaitAsync(Limit);
            await RunOnLoopAsync(end, static () => { }).WaitAsync(Limit);
        }
    }

    /// <summary>Does nothing if the connection is closed: its native state and its loop may be gone.</summary>
    private static Task RunOnLoopAsync(Connection connection, Action action)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        connection.Loop.Post(() =>
        {
            if (connection.IsLive)
            {
                action();
            }

            done.SetResult();
        });
        return Task.WhenAny(done.Task, connection.Closed);
    }
}
