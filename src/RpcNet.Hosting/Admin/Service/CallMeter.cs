using RpcNet.Diagnostics;
using RpcNet.Lifetime;
using RpcNet.Server;
using RpcNet.Server.Internal;
using RpcNet.Statistics;

namespace RpcNet.Hosting.Admin;

/// <summary>Reports the calls that this process serves and makes.</summary>
internal sealed class CallMeter(LocalHost host, TimeProvider time) : IDisposable
{
    /// <summary>The most running calls in a report, and the most failures. An observer asks up to 100 members a second.</summary>
    private const int MaxListed = 100;

    private const int MaxReasonLength = 300;

    private readonly List<OverloadEvents> _overloads = [];
    private readonly CallMonitor _monitor = new(time);
    private RpcServer? _server;

    public int InFlight => _server?.CallsInFlight ?? 0;

    private IEnumerable<ServerMethod> Methods => (_server?.Services.Methods ?? []).Where(static m => !m.IsBuiltIn);

    public void Attach(RpcServer server, Journal journal)
    {
        _server = server;
        server.Dispatcher.Monitor = _monitor;
        _overloads.AddRange(server.Services.Methods.Select(method => new OverloadEvents(method, journal, time)));
    }

    /// <summary>Returns a row for each method that has calls.</summary>
    /// <param name="isRecent">Whether to count the calls of each method's window, instead of all since the process started.</param>
    public List<MethodTraffic> Read(string member, bool isRecent) => [.. Methods
        .Select(m => CreateRow(member, m.Descriptor.FullName, m.Load.Ended, isRecent) with
        {
            Running = m.Load.Limit.Running,
            Waiting = m.Load.Waiting,
        })
        .Where(static row => row.HasCalls)];

    /// <summary>As <see cref="Read"/>, for the calls that this process makes.</summary>
    public List<MethodTraffic> ReadOwn(string member, bool isRecent) => [.. (host.OpenCalls?.Rows ?? [])
        .Select(row => CreateRow(member, row.Method, row.Ended, isRecent) with
        {
            Target = row.Target,
            Reason = row.Reason is { } reason ? OutputText.ToPrintable(reason, MaxReasonLength) : null,
            Running = row.Running,
            Waiting = row.Waiting,
        })
        .Where(static row => row.HasCalls)];

    public Traffic ReadRecent(string member) =>
        new() { Methods = Read(member, isRecent: true), Callers = ReadOwn(member, isRecent: true), Calls = ReadCalls(member) };

    public List<LoadInfo>? ReadLoads() => _server is null ? null : [.. Methods
        .Where(static m => m.Load is not { InFlight: 0, Waiting: 0, Slots: null, IsOverloaded: false })
        .Select(static m => new LoadInfo(m.Descriptor.FullName, m.Load.InFlight, m.Load.Waiting, m.Load.Slots, m.Load.IsOverloaded)
        {
            Limit = m.LimitName,
        })];

    public CallLists ReadCalls(string member)
    {
        var (running, count) = _monitor.Active.Read(MaxListed);
        var now = time.GetTimestamp();
        return new CallLists
        {
            Running = running.ConvertAll(Describe),
            Failed = _monitor.ReadFailures(MaxListed).ConvertAll(Describe),
            RunningCount = count,
        };

        CallInfo Describe(CallRecord call) => new()
        {
            Id = call.Id,
            Member = member,
            Method = call.Method,
            Age = time.GetElapsedTime(Math.Min(call.At, now), now),
            User = call.User,
            Caller = call.Caller,
            TraceId = call.TraceId,
            State = DescribeState(call),
            Status = call.Status,
            Duration = call.Duration,
        };
    }

    /// <inheritdoc cref="ActiveCalls.Cancel"/>
    public (string Method, Task Ended)? Cancel(string id) => _monitor.Active.Cancel(id);

    public void Dispose() => _overloads.ForEach(static events => events.Dispose());

    private static string? DescribeState(CallRecord call) => call switch
    {
        { Status: not null } => null,
        { IsCancelled: true } => "cancelled",
        { IsWaiting: true } => "waiting",
        _ => "running",
    };

    private static MethodTraffic CreateRow(string member, string method, CallWindow? window, bool isRecent)
    {
        if (window is null)
        {
            return new MethodTraffic { Member = member, Method = method, Interval = TimeSpan.FromSeconds(1), IsWindow = isRecent };
        }

        var counts = isRecent ? window.Read() : window.ReadAll();
        var refusals = counts.RefusedByStatus();
        return new MethodTraffic
        {
            Member = member,
            Method = method,
            Interval = counts.Interval,
            Calls = counts.ByStatus(),
            Durations = counts.ByDuration(),
            Refused = refusals.Values.Sum(),
            Refusals = refusals.Count > 0 ? refusals : null,
            CancelledByServer = counts.CancelledByServer,
            Alarm = counts.Alarm is { } alarm ? new AlarmInfo(alarm.Status, alarm.Age, alarm.HasRecovered) : null,
            IsWindow = isRecent,
        };
    }
}
