using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging;

namespace RpcNet.Diagnostics;

/// <summary>
/// Traces and metrics of calls, named by OpenTelemetry's semantic conventions for RPC. Without a listener, nothing is measured or allocated.
/// Exceptions of listeners are logged and don't affect calls.
/// </summary>
internal static partial class RpcTelemetry
{
    /// <summary>The name of the activity source and the meter.</summary>
    public const string Name = "RpcNet";

    private const string System = "rpcnet";

    // The boundaries that the conventions recommend, in seconds. They end at 10 s, so more follow for jobs of up to 8 hours.
    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries =
        [
            0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10,
            15, 30, 60, 120, 300, 600, 1800, 3600, 7200, 14_400, 28_800,
        ],
    };

    private static readonly ActivitySource Source = new(Name);

    public static Meter Meter { get; } = new(Name);

    private static readonly Histogram<double> ClientDuration = Meter.CreateHistogram(
        "rpc.client.call.duration", "s", "Duration of outgoing calls.", tags: null, Seconds);

    private static readonly Histogram<double> ServerDuration = Meter.CreateHistogram(
        "rpc.server.call.duration", "s", "Duration of incoming calls.", tags: null, Seconds);

    private static readonly Histogram<double> WaitDuration = Meter.CreateHistogram(
        "rpcnet.call.wait.duration", "s", "Time that calls waited for a slot or a server.", tags: null, Seconds);

    private static readonly ObservableUpDownCounter<int> Waiting = Meter.CreateObservableUpDownCounter(
        "rpcnet.client.method.waiting", WaitingCalls.Measure, "{call}", "Calls that wait at their client for a slot or a server.");

    private static readonly Counter<long> LateFrames = Meter.CreateCounter<long>(
        "rpcnet.client.late_frames", "{frame}", "Frames that arrived after their call had ended.");

    private static readonly Counter<long> Refused = Meter.CreateCounter<long>(
        "rpcnet.server.refused_calls", "{call}", "Calls that were refused, so they didn't run.");

    private static readonly Counter<long> CompressionSavings = Meter.CreateCounter<long>(
        "rpcnet.compression.savings", "By", "Bytes saved by compression.");

    public static bool IsClientEnabled => IsWaitEnabled || ClientDuration.Enabled || Waiting.Enabled;

    public static bool HasTracing => Source.HasListeners();

    public static bool IsWaitEnabled => Source.HasListeners() || WaitDuration.Enabled;

    public static bool IsServerEnabled => Source.HasListeners() || ServerDuration.Enabled;

    public static void PayloadCompressed(int savedBytes, ILogger logger) => Add(CompressionSavings, savedBytes, default, logger);

    public static void LateFrame(ILogger logger) => Add(LateFrames, 1, default, logger);

    public static void CallRefused(RpcMethod? method, RpcStatusCode status, ILogger logger)
    {
        KeyValuePair<string, object?> code = new("rpc.response.status_code", NameOf(status));
        Add(Refused, 1, method is null ? [code] : [code, new("rpc.method", method.FullName)], logger);
    }

    /// <summary>Whether a caller's error is a refusal. A caller whose deadline has passed did wait that long.</summary>
    public static bool IsRefusal(Exception? error) =>
        error is RpcFaultException { MayHaveExecuted: false, Status: not RpcStatusCode.DeadlineExceeded };

    /// <summary>Starts the span of an outgoing call. Returns null without a listener.</summary>
    public static Activity? StartClient(RpcMethod method, in RpcPeer peer, ILogger logger)
    {
        if (!Source.HasListeners())
        {
            return null;
        }

        var tags = MethodTags(method);
        AddServer(ref tags, peer);
        return Start(method.FullName, ActivityKind.Client, tags, logger);
    }

    /// <summary>
    /// Starts the activity of an incoming call, as a child of the caller's span. Without a listener, only a call with a trace or baggage
    /// gets one, for the handler's logs and calls. ASP.NET Core does the same.
    /// </summary>
    /// <param name="isSpan">Whether listeners may record it.</param>
    /// <param name="startTime">The default value stands for now.</param>
    public static Activity? StartServer(
        RpcMethod method, IPEndPoint caller, (string? Parent, string? State, string? Baggage) trace, ILogger logger,
        bool isSpan = true, DateTimeOffset startTime = default)
    {
        var (traceParent, traceState, baggage) = trace;
        var hasParent = ActivityContext.TryParse(traceParent, traceState, isRemote: true, out var parent);
        Activity? activity = null;
        try
        {
            activity = isSpan && HasTracing ? Source.CreateActivity(method.FullName, ActivityKind.Server, parent, MethodTags(method)) : null;
            if (activity is { IsAllDataRequested: true })
            {
                SetPeer(activity, caller);
            }
            else if (activity is null && (hasParent || baggage is not null))
            {
                activity = new Activity(method.FullName) { TraceStateString = parent.TraceState };
                activity = hasParent ? activity.SetParentId(traceParent!) : activity;
            }

            // Before the start, so that processors see it.
            if (baggage is not null)
            {
                CallBaggage.Restore(activity, baggage);
            }

            if (startTime != default)
            {
                activity?.SetStartTime(startTime.UtcDateTime);
            }

            activity?.Start();
        }
        catch (Exception e)
        {
            LogListenerFailed(logger, e);
        }

        return activity;
    }

    /// <summary>Adds the other end of the connection to a span.</summary>
    public static void SetPeer(Activity activity, IPEndPoint? peer) =>
        activity.SetTag("network.peer.address", peer?.Address.ToString()).SetTag("network.peer.port", peer?.Port);

    /// <summary>Ends the span of an outgoing call and records its duration.</summary>
    public static void EndClient(Activity? activity, RpcMethod method, in RpcPeer peer, TimeSpan duration, Exception? error, ILogger logger)
    {
        if (ClientDuration.Enabled && !BuiltInServices.Contains(method))
        {
            var name = ClientLabels.GetMethod(method);
            TagList labels = default;
            AddClientOutcome(ref labels, name, ClientLabels.GetTarget(peer, name), error);
            Record(ClientDuration, method, duration, labels, logger);
        }

        if (activity is not null)
        {
            TagList tags = default;
            AddClientOutcome(ref tags, method.FullName, peer, error);
            End(activity, tags, error, logger);
        }
    }

    /// <summary>Ends the span of an incoming call and records its duration. A refused call has no duration.</summary>
    public static void EndServer(Activity? activity, RpcMethod method, TimeSpan? duration, RpcFaultException? fault, ILogger logger)
    {
        var isError = fault?.Status is RpcStatusCode.Unknown or RpcStatusCode.DeadlineExceeded or RpcStatusCode.Unimplemented
            or RpcStatusCode.Internal or RpcStatusCode.Unavailable or RpcStatusCode.DataLoss;
        TagList tags = default;
        AddOutcome(ref tags, method.FullName, StatusOf(fault), isError);
        Record(ServerDuration, method, duration, tags, logger);
        End(activity, tags, isError ? fault : null, logger);
    }

    /// <summary>Starts the span of a wait. It doesn't become the current activity, so it's never the parent of an attempt.</summary>
    public static Activity? StartWait(RpcMethod method, ILogger logger, ActivityContext parent)
    {
        var current = Activity.Current;
        var activity = Start("rpcnet.wait", ActivityKind.Internal, [new("rpc.method", method.FullName)], logger, parent);
        Activity.Current = current;
        return activity;
    }

    /// <summary>Ends the span of a wait and records its duration.</summary>
    public static void EndWait(Activity? activity, RpcMethod method, bool isAtClient, string outcome, TimeSpan duration, ILogger logger)
    {
        TagList tags = [new("rpcnet.wait.side", isAtClient ? "client" : "server"), new("rpcnet.wait.outcome", outcome)];
        var name = isAtClient ? ClientLabels.GetMethod(method) : method.FullName;
        Record(WaitDuration, method, duration, [new("rpc.method", name), tags[0], tags[1]], logger);
        End(activity, tags, error: null, logger);
    }

    private static void Add(Counter<long> counter, long value, ReadOnlySpan<KeyValuePair<string, object?>> tags, ILogger logger)
    {
        try
        {
            counter.Add(value, tags);
        }
        catch (Exception e)
        {
            LogListenerFailed(logger, e);
        }
    }

    private static void Record(Histogram<double> histogram, RpcMethod method, TimeSpan? duration, in TagList tags, ILogger logger)
    {
        try
        {
            if (duration is { } measured && !BuiltInServices.Contains(method))
            {
                histogram.Record(measured.TotalSeconds, tags);
            }
        }
        catch (Exception e)
        {
            LogListenerFailed(logger, e);
        }
    }

    private static Activity? Start(string name, ActivityKind kind, in TagList tags, ILogger logger, ActivityContext parent = default)
    {
        try
        {
            return Source.StartActivity(name, kind, parent, tags);
        }
        catch (Exception e)
        {
            LogListenerFailed(logger, e);
            return null;
        }
    }

    /// <summary>The tags at the start of a span, which samplers can use.</summary>
    private static TagList MethodTags(RpcMethod method) => [new("rpc.system.name", System), new("rpc.method", method.FullName)];

    private static void AddServer(ref TagList tags, in RpcPeer peer)
    {
        tags.Add("server.address", peer.Address);
        if (peer.Port is not null)
        {
            tags.Add("server.port", peer.Port);
        }
    }

    private static void AddClientOutcome(ref TagList tags, string method, in RpcPeer peer, Exception? error)
    {
        AddOutcome(ref tags, method, StatusOf(error), isError: error is not null);
        AddServer(ref tags, peer);
        if (IsRefusal(error))
        {
            tags.Add("rpcnet.refused", "true");
        }
    }

    // By reference, because the list is large and each call has one.
    private static void AddOutcome(ref TagList tags, string method, RpcStatusCode status, bool isError)
    {
        var name = NameOf(status);
        tags.Add("rpc.system.name", System);
        tags.Add("rpc.method", method);
        tags.Add("rpc.response.status_code", name);
        if (isError)
        {
            tags.Add("error.type", name);
        }
    }

    private static void End(Activity? activity, in TagList tags, Exception? error, ILogger logger)
    {
        if (activity is null)
        {
            return;
        }

        if (activity.IsAllDataRequested)
        {
            foreach (var (key, value) in tags)
            {
                activity.SetTag(key, value);
            }

            if (error is not null)
            {
                activity.SetStatus(ActivityStatusCode.Error, RpcText.ToPrintable(error.Message));
            }
        }

        try
        {
            activity.Dispose();
        }
        catch (Exception e)
        {
            LogListenerFailed(logger, e);
        }
    }

    public static RpcStatusCode StatusOf(Exception? error) => error switch
    {
        null => RpcStatusCode.Ok,
        RpcFaultException fault => fault.Status,
        OperationCanceledException => RpcStatusCode.Cancelled,
        _ => RpcStatusCode.Unknown,
    };

    public static string NameOf(RpcStatusCode status) => status switch
    {
        RpcStatusCode.Ok => "OK",
        RpcStatusCode.Cancelled => "CANCELLED",
        RpcStatusCode.InvalidArgument => "INVALID_ARGUMENT",
        RpcStatusCode.DeadlineExceeded => "DEADLINE_EXCEEDED",
        RpcStatusCode.NotFound => "NOT_FOUND",
        RpcStatusCode.AlreadyExists => "ALREADY_EXISTS",
        RpcStatusCode.PermissionDenied => "PERMISSION_DENIED",
        RpcStatusCode.ResourceExhausted => "RESOURCE_EXHAUSTED",
        RpcStatusCode.FailedPrecondition => "FAILED_PRECONDITION",
        RpcStatusCode.Aborted => "ABORTED",
        RpcStatusCode.OutOfRange => "OUT_OF_RANGE",
        RpcStatusCode.Unimplemented => "UNIMPLEMENTED",
        RpcStatusCode.Internal => "INTERNAL",
        RpcStatusCode.Unavailable => "UNAVAILABLE",
        RpcStatusCode.DataLoss => "DATA_LOSS",
        RpcStatusCode.Unauthenticated => "UNAUTHENTICATED",
        _ => "UNKNOWN",
    };

    [LoggerMessage(1052, LogLevel.Error, "A listener for RpcNet's telemetry failed. The call continues")]
    private static partial void LogListenerFailed(ILogger logger, Exception exception);
}

/// <summary>
/// A target as the application gave it, for <c>server.address</c> and <c>server.port</c>. It's never the server that a call
/// was sent to, which only spans have, as <c>network.peer.address</c>. The port is boxed only once.
/// </summary>
internal readonly record struct RpcPeer(string Address, object? Port)
{
    /// <summary>Tells targets apart.</summary>
    public string Key { get; } = Port is null ? Address : $"{Address}:{Port}";

    public static RpcPeer From(EndPoint endPoint) => endPoint switch
    {
        IPEndPoint ip => new(ip.Address.ToString(), ip.Port),
        DnsEndPoint dns => new(dns.Host, dns.Port),
        _ => new(endPoint.ToString() ?? "", null),
    };
}
