using System.Text.Json;
using System.Threading.Channels;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>Adds up one stream of the admin service, and passes each message on to all browsers.</summary>
internal sealed class ClusterWatch : IAsyncDisposable
{
    /// <summary>A browser that is this many messages behind starts again.</summary>
    private const int MaxBehind = 32;

    private static readonly TimeSpan EventsKept = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>A member with 0.6 reports that all others joined when it met them, which is soon after its start.</summary>
    private static readonly TimeSpan MeetingTime = TimeSpan.FromSeconds(10);

    private readonly IAdminService _admin;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Channel<string>> _browsers = [];
    private readonly Task _running;
    private readonly List<AdminEvent> _events = [];
    private ClusterView _view = ClusterView.Empty;
    private long _appliedAt;
    private string? _problem;
    private Exception? _failure;

    public ClusterWatch(IAdminService admin, TimeProvider time)
    {
        (_admin, _time) = (admin, time);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Adds a browser. Its first message is complete.</summary>
    public ChannelReader<string> Subscribe()
    {
        var browser = Channel.CreateBounded<string>(new BoundedChannelOptions(MaxBehind) { SingleReader = true });
        lock (_gate)
        {
            if (_failure is not null)
            {
                browser.Writer.Complete(_failure);
                return browser.Reader;
            }

            if (!_view.Members.IsEmpty || _problem is not null)
            {
                browser.Writer.TryWrite(Serialize(DescribeAll()));
            }

            _browsers.Add(browser);
        }

        return browser.Reader;
    }

    public ClusterView GetView()
    {
        lock (_gate)
        {
            return _view;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        try
        {
            while (!_stop.IsCancellationRequested)
            {
                Report(await WatchAsync().ConfigureAwait(false));
                await Task.Delay(RetryDelay, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The last browser has gone.
        }
        catch (Exception e)
        {
            lock (_gate)
            {
                // The browsers' requests fail with it, and the web server logs that.
                _failure = e;
                _browsers.ForEach(b => b.Writer.TryComplete(e));
            }
        }
    }

    /// <summary>Returns why the stream has ended.</summary>
    private async Task<string> WatchAsync()
    {
        try
        {
            var request = new WatchRequest { Follow = true, Events = true, Traffic = true, Agents = true, Calls = PageCallLists.MaxCalls };
            await foreach (var update in _admin.WatchAsync(request, _stop.Token).ConfigureAwait(false))
            {
                Apply(update);
            }

            return "The member that shows the cluster is stopping.";
        }
        catch (RpcFaultException e)
        {
            return e.Message;
        }
    }

    private void Apply(ClusterUpdate update)
    {
        lock (_gate)
        {
            // A new stream begins with everything. Another member can continue it, and begins with everything too.
            var isComplete = _problem is not null || _view.Last.Observer != update.Observer;
            if (isComplete)
            {
                _view = ClusterView.Empty;
                _events.Clear();
            }

            _problem = null;
            _view = _view.Apply(update);
            _appliedAt = _time.GetTimestamp();
            _events.RemoveAll(e => e.Time < update.Time - EventsKept);
            _events.AddRange(update.Events);
            Publish(isComplete ? DescribeAll() : Describe(update) with
            {
                Members = update.Members.Select(static m => new PageMember(m)),
                Removed = update.Removed,
                Agents = update.Agents,
                Events = update.Events.Select(static e => new PageEvent(e)),
            });
        }
    }

    private void Report(string problem)
    {
        lock (_gate)
        {
            _problem = problem;
            Publish(new PageUpdate { Problem = problem });
        }
    }

    private void Publish(PageUpdate update)
    {
        if (_browsers.Count > 0)
        {
            var json = Serialize(update);

            // Those that have left don't read any more, and go in the same way.
            _browsers.RemoveAll(b => !b.Writer.TryWrite(json) && b.Writer.TryComplete());
        }
    }

    private PageUpdate DescribeAll() => Describe(_view.Last) with
    {
        IsComplete = true,
        Problem = _problem,
        Agents = new AgentUpdate([.. _view.Agents.Values], [], _view.AgentProblem) { Away = _view.AwayAgents },
        Members = _view.Members.Values.Select(static m => new PageMember(m)),
        Events = _events.Select(static e => new PageEvent(e)),
    };

    private PageUpdate Describe(ClusterUpdate update) => new()
    {
        Time = update.Time.ToUnixTimeMilliseconds(),
        Age = (long)_time.GetElapsedTime(_appliedAt).TotalMilliseconds,
        EventsSince = FindEventsSince(update),
        Observer = update.Observer,
        HasQuorum = update.HasQuorum,
        Traffic = _view.Last.Traffic is { } traffic ? new PageTraffic(traffic) : null,
        Summary = new PageSummary(_view),
    };

    private long FindEventsSince(ClusterUpdate update)
    {
        var since = update.EventsSince ?? (_view.Members.GetValueOrDefault(update.Observer)?.Since + MeetingTime);
        var oldestKept = update.Time.ToUnixTimeMilliseconds() - (long)EventsKept.TotalMilliseconds;
        return Math.Max(since?.ToUnixTimeMilliseconds() ?? 0, oldestKept);
    }

    private static string Serialize(PageUpdate update) => JsonSerializer.Serialize(update, PageJson.Default.PageUpdate);
}
