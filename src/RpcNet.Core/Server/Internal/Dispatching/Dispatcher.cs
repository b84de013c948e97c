using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Messages;
using RpcNet.Queues;
using RpcNet.Threading;

namespace RpcNet.Server.Internal;

/// <summary>
/// Runs a server's calls, through whichever door they come. It owns a call's scope, its pipeline, its faults and its
/// telemetry. It knows no connection and no limit.
/// </summary>
/// <remarks>All members can be called concurrently.</remarks>
internal sealed partial class Dispatcher(RpcServerOptions options, CallAdmission admission, TimeProvider time, ILogger logger)
{
    private readonly LogLimiter _timeoutLog = LogLimiter.ForCalls(time);
    private readonly LogLimiter _memoryLog = LogLimiter.ForCalls(time);
    private readonly ConcurrentDictionary<(string Method, RpcStatusCode Status), LogLimiter> _hiddenLogs = new();

    public NullMemberLog NullMemberLog { get; } = new(time, logger);

    public TimeProvider Time => time;

    public StallMonitor Stalls { get; } = StallMonitor.For(time);

    public ILogger Logger => logger;

    /// <summary>Told of all calls but those to RpcNet's own services; null if no operator can watch the server.</summary>
    public CallMonitor? Monitor { get; set; }

    /// <summary>Runs a call that the <see cref="ServerGate"/> has counted, until its response is serialized. Returns the fault to send instead.</summary>
    public ValueTask<RpcFaultException?> DispatchAsync(IncomingCall call) =>
        RpcTelemetry.IsServerEnabled || (call.Trace.Parent ?? call.Trace.Baggage) is not null
            ? RunMeasuredAsync(call)
            : RunAsync(call, time.GetTimestamp());

    /// <summary>Counts a call that didn't run. A door calls this only for the calls that it doesn't dispatch.</summary>
    public void CountRefusal(ServerMethod? method, IncomingCall call, RpcFaultException refusal)
    {
        RpcTelemetry.CallRefused(method?.Descriptor, refusal.Status, logger);
        if (method is { IsBuiltIn: false })
        {
            var hasCallerLeft = refusal.Status == RpcStatusCode.Cancelled && HasCallerLeft(call);
            Monitor?.OnEnded(method, call, startedAt: null, refusal.Status, hasCallerLeft);
            method.Load.CountRefusal(refusal.Status);
        }
    }

    /// <summary>The fault that the client gets for an exception. The log gets the rest.</summary>
    public RpcFaultException ToFault(IncomingCall call, Exception e)
    {
        var method = call.Method.Descriptor.FullName;
        var details = options.EnableDetailedErrors || call.Method.HasDetailedErrors;
        NullMembers.Clear();
        switch (e)
        {
            case RpcFaultException { Origin: FaultOrigin.Local, InnerException: { } cause } exhausted when cause.IsOutOfMemory():
                LogOutOfMemory(cause);
                return exhausted;
            case var _ when DeclaredErrors.ToFault(call.Method.Descriptor, e, call.Serializer) is { } fault:
                if (fault.SerializedError is { Members: null, Name: var error })
                {
                    LogErrorNotSerialized(logger, error, method, fault.InnerException);
                }

                NullMemberLog.Report(call);

                // RpcNet's own services report on the cluster, to members and operators.
                return details || call.Method.IsBuiltIn ? fault : HideDiagnostics(call.Method.Descriptor, fault);
            case var _ when e.IsOutOfMemory():
                LogOutOfMemory(e);
                return Faults.OutOfMemory(atServer: true, e);
            case OperationCanceledException when call.CancellationToken.IsCancellationRequested:
                return DeadlineFault(call) ?? Faults.Cancelled(call.Method.Descriptor);
            case RpcSerializationException failure:
                LogHandlerFailed(logger, method, suppressed: 0, e);
                var summary = $"The result of {method} can't be serialized";
                return new RpcFaultException(RpcStatusCode.Internal, details || failure.IsCycle ? RpcSerializationException.Explain(e, summary) : summary + ".");
            default:
                // Under overload, every call can time out or be given up. Other exceptions are all worth reading.
                if (e is TimeoutException || call.CancellationToken.IsCancellationRequested)
                {
                    _timeoutLog.Log(count => LogHandlerFailed(logger, method, count, e));
                }
                else
                {
                    LogHandlerFailed(logger, method, suppressed: 0, e);
                }

                return new RpcFaultException(
                    call.Method.FailureStatus,
                    details ? $"{method} failed: {e.GetType().Name}: {e.Message}" : $"{method} failed. {PublicFaults.SeeLog}");
        }
    }

    /// <summary>Cancels the token of handlers, and logs what their callbacks throw.</summary>
    public void Cancel(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException e)
        {
            LogCancellationFailed(logger, e);
        }
    }

    /// <remarks>The stack trace of the budget's decision says nothing, and printing the first one takes megabytes.</remarks>
    public void LogOutOfMemory(Exception cause) => _memoryLog.Log(
        count => LogOutOfMemory(logger, count, cause.GetBaseException() is MemoryExhaustedException ? new MemoryExhaustedException() : cause));

    /// <summary>The fault after a deadline, even if the handler ignored it and returned a result.</summary>
    private static RpcFaultException? DeadlineFault(IncomingCall call) =>
        call.CancellationToken.IsCancellationRequested && call.Deadline.HasPassed ? Faults.DeadlineExceeded(call.Method.Descriptor) : null;

    /// <summary>The fault of a call that the server has told to stop. What its handler returns after that may be incomplete.</summary>
    private static RpcFaultException? FindInterruption(IncomingCall call)
    {
        if (call.IsCancelledByOperator)
        {
            return new RpcFaultException(RpcStatusCode.Cancelled, $"An operator cancelled this call of {call.Method.Descriptor.FullName}.");
        }

        return DeadlineFault(call) ?? (call.Expiration is { HasExpired: true } ? CallExpiration.CreateFault() : null);
    }

    private static bool HasCallerLeft(IncomingCall call) => call.HasCallerLeft && !call.IsCancelledByOperator;

    /// <remarks>The local door answers with JSON, which has no rule about null members.</remarks>
    private static RpcFaultException? FindUnreadable(IncomingCall call, RpcFaultException? fault) =>
        call.NullMember is null || call is LocalCall ? null : NullMemberLog.FindUnreadable(call, fault);

    private RpcFaultException HideDiagnostics(RpcMethod method, RpcFaultException fault)
    {
        if (!PublicFaults.HidesText(fault))
        {
            return fault;
        }

        if (!fault.IsLogged)
        {
            // An outage of another service fails every call of the method.
            var limiter = _hiddenLogs.GetOrAdd((method.FullName, fault.Status), static (_, time) => LogLimiter.ForCalls(time), time);
            limiter.Log(count => LogFaultHidden(logger, method.FullName, fault.Status, fault.Message, count));
        }

        return PublicFaults.Hide(fault, method);
    }

    /// <summary>Runs the call within a span and records its duration.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcFaultException?> RunMeasuredAsync(IncomingCall call)
    {
        var started = time.GetTimestamp();
        var method = call.Method.Descriptor;
        call.Span.Begin(call, logger);
        var fault = await RunAsync(call, call.Span.Activity is null ? started : time.GetTimestamp()).ConfigureAwait(false);
        if (fault is { SlotTicket: not SlotTickets.None })
        {
            // The call only waits. It's measured where it runs.
            call.Span.Discard();
            return fault;
        }

        call.Span.Confirm(call, logger);
        var activity = call.Span.Take();
        TimeSpan? duration = fault is not null && call.Progress.IsRefusal(fault, method) ? null : time.GetElapsedTime(started);
        RpcTelemetry.EndServer(activity, method, duration, FindUnreadable(call, fault) ?? fault, logger);
        return fault;
    }

    /// <summary>The status that the caller has seen. A cancelled handler can throw anything.</summary>
    private RpcStatusCode FindOutcome(IncomingCall call, RpcFaultException? fault)
    {
        if (fault is null || !HasCallerLeft(call) || call.Expiration is { HasExpired: true })
        {
            return fault?.Status ?? RpcStatusCode.Ok;
        }

        // The deadline passes at the client first, which then cancels the call.
        var waited = Math.Min(call.CancelledAt, time.GetTimestamp()) - call.ArrivedAt;
        var hasTimedOut = call.Deadline.Exists && waited >= (call.Deadline.On(time) - call.ArrivedAt) * (1 - Outlook.Margin);
        return hasTimedOut ? RpcStatusCode.DeadlineExceeded : RpcStatusCode.Cancelled;
    }

    /// <summary>Creates the scope and the context, asks for admission, runs filters and handler, and serializes the result.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<RpcFaultException?> RunAsync(IncomingCall call, long now)
    {
        var method = call.Method;
        var monitor = method.IsBuiltIn ? null : Monitor;
        RpcFaultException? fault = null;
        try
        {
            try
            {
                monitor?.Active.Add(call);
                fault = await admission.BeginAsync(call, now).ConfigureAwait(false);
                if (fault is null)
                {
                    CreateContext(call);
                    fault = await admission.ReceiveAsync(call).ConfigureAwait(false);
                }

                fault ??= await admission.EnterAsync(call).ConfigureAwait(false);
                if (fault is null)
                {
                    call.Span.Confirm(call, logger);
                    call.Progress = CallProgress.Filtering;
                    await method.Pipeline(call.Context!).ConfigureAwait(false);
                    fault = FindInterruption(call);
                }

                // A result or a declared error may read scoped services while it's serialized, as a lazy query does.
                if (fault is null)
                {
                    SerializeResponse(call);
                }

                call.Context?.Complete(fault);
            }
            catch (Exception e)
            {
                call.Context?.Complete(e);
                fault = ToFault(call, e);
            }
            finally
            {
                call.Expiration?.Dispose();
                if (call.Scope is { } scope)
                {
                    call.Scope = null;
                    await scope.DisposeAsync().ConfigureAwait(false);
                }
            }
        }
        catch (Exception e)
        {
            // The scope ends before the caller gets its answer, so a failure there still fails the call.
            fault = ToFault(call, e);
        }
        finally
        {
            ActiveCalls.Remove(call);
            admission.Leave(call, fault);
        }

        fault = FindInterruption(call) ?? fault;
        if (fault is { SlotTicket: not SlotTickets.None })
        {
            // The call only waits. It's counted where it runs.
            return fault;
        }

        if (fault is not null && call.Progress.IsRefusal(fault, method.Descriptor))
        {
            CountRefusal(method, call, fault);
        }
        else if (monitor is not null)
        {
            var unreadable = FindUnreadable(call, fault);
            var hasCallerLeft = fault is not null && unreadable is null && HasCallerLeft(call);
            monitor.OnEnded(method, call, now, unreadable?.Status ?? FindOutcome(call, fault), hasCallerLeft);
        }

        return fault;
    }

    private void SerializeResponse(IncomingCall call)
    {
        NullMembers.Clear();
        call.SerializeResponse();
        NullMemberLog.Report(call);
    }

    private void CreateContext(IncomingCall call)
    {
        call.Scope = call.BorrowScope() ?? options.CreateScope?.Invoke();
        call.Context = call.Method.CreateContext(call);
        if (call.Metadata is { } metadata)
        {
            call.Context.RequestMetadata = metadata;
        }

        RpcContextAccessor.Current = call.Context;
        options.OnCallStarting?.Invoke(call.Context);
    }

    [LoggerMessage(1101, LogLevel.Error, "The handler of {Method} failed ({Suppressed} similar messages suppressed)")]
    private static partial void LogHandlerFailed(ILogger logger, string method, long suppressed, Exception exception);

    [LoggerMessage(1105, LogLevel.Error, "A handler's cancellation callback failed")]
    private static partial void LogCancellationFailed(ILogger logger, Exception exception);

    [LoggerMessage(1115, LogLevel.Warning,
        "The handler of {Method} failed with {Status}, and its caller doesn't get the reason: {Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogFaultHidden(ILogger logger, string method, RpcStatusCode status, string reason, long suppressed);

    [LoggerMessage(1120, LogLevel.Error, "The error {Error} of {Method} can't be serialized, so the caller gets an ordinary fault")]
    private static partial void LogErrorNotSerialized(ILogger logger, string error, string method, Exception? exception);

    [LoggerMessage(1122, LogLevel.Error,
        "The server ran out of memory for a message, so the call fails with ResourceExhausted ({Suppressed} similar messages suppressed)")]
    private static partial void LogOutOfMemory(ILogger logger, long suppressed, Exception exception);
}
