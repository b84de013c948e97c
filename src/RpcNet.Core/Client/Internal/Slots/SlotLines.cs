using RpcNet.Balancing;
using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>The lines in which the calls of one channel wait for slots. A line exists only while calls need it.</summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class SlotLines(ILineChannel channel, SubchannelPool subchannels)
{
    private static readonly TimeSpan DropTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private volatile LineDriver[] _drivers = [];

    /// <summary>Whether calls of a method wait for the server, so that a new call needn't hope for a free slot.</summary>
    public bool WaitAt(RpcEndpoint server, RpcMethod method)
    {
        foreach (var driver in _drivers)
        {
            if (driver.Route.Method.FullName == method.FullName && WaitsAt(driver, server))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Gives up a ticket with which no call will wait. It doesn't wait for the answer.</summary>
    public void Drop(RpcEndpoint server, long ticket) => _ = BackgroundTasks.RunDetached(() => DropAsync(server, ticket));

    private async Task DropAsync(RpcEndpoint server, long ticket)
    {
        try
        {
            using var lease = subchannels.Use(server);
            var subchannel = lease.Subchannel;
            var deadline = CallDeadline.After(DropTimeout, subchannel.Time);
            var setup = new CallSetup(new SubchannelInvoker(subchannel), deadline, Metadata: null, Received: null);
            await subchannel.InvokeUnaryAsync(SlotTickets.Drop, ticket, setup, DropTimeout, default).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcFaultException or ObjectDisposedException)
        {
            // The ticket expires.
        }
    }

    private bool WaitsAt(LineDriver driver, RpcEndpoint server)
    {
        lock (_gate)
        {
            return driver.Line.WaitsAt(server);
        }
    }

    private LineDriver GetDriver(LineRoute route)
    {
        var driver = Array.Find(_drivers, d => d.Route.IsSameAs(route));
        if (driver is null)
        {
            driver = new LineDriver(route, channel, subchannels, _gate);
            _drivers = [.. _drivers, driver];
        }

        return driver;
    }

    /// <summary>One call's way into the lines and out of them.</summary>
    internal sealed class Seat
    {
        private readonly SlotLines _lines;
        private readonly LineCall _call;
        private LineDriver? _driver;
        private TaskCompletionSource<LineTurn>? _turn;

        public Seat(SlotLines lines, CallRoute route, CallSpan lifetime)
        {
            _lines = lines;
            _call = new LineCall(route, turn => _turn!.SetResult(turn)) { Since = lifetime.Start, Freshest = lifetime };
        }

        /// <summary>The turn that has ended the last wait; null if there's none yet.</summary>
        public LineTurn? Turn => _turn is { Task: { IsCompleted: true } given } ? given.Result : null;

        /// <summary>Waits for the call's next turn. A call that returns from a turn stays in its line.</summary>
        public Task EnterAsync(LineRoute route, LineEntry entry)
        {
            lock (_lines._gate)
            {
                if (_driver is null)
                {
                    _driver = _lines.GetDriver(route);
                    _driver.AddSeat();
                }

                _turn = new TaskCompletionSource<LineTurn>(TaskCreationOptions.RunContinuationsAsynchronously);
                _driver.Enter(_call, entry);
                return _turn.Task;
            }
        }

        public void Leave()
        {
            lock (_lines._gate)
            {
                _driver?.RemoveSeat(_call);
                if (_driver is { IsDeserted: true })
                {
                    _lines._drivers = Array.FindAll(_lines._drivers, d => d != _driver);
                }

                _driver = null;
            }
        }
    }
}
