using System.Buffers;
using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Messages;

namespace RpcNet.Server.Internal;

/// <summary>Reports the responses that have null in a member that's declared without "?". Thread-safe.</summary>
/// <remarks>They're sent all the same. See design/decisions/0053-a-contract-has-its-own-formats.md.</remarks>
internal sealed partial class NullMemberLog(TimeProvider time, ILogger logger)
{
    /// <summary>A busy method must not hide another one. The keys come from the server's code, so they're few.</summary>
    private readonly ConcurrentDictionary<(string Method, string Member), LogLimiter> _limiters = new();

    /// <summary>Returns the fault that telemetry records for a call whose caller can't read the answer; null for other calls.</summary>
    /// <param name="call">The call.</param>
    /// <param name="sent">The fault that the caller gets.</param>
    public static RpcFaultException? FindUnreadable(IncomingCall call, RpcFaultException? sent)
    {
        if (call.NullMember is null)
        {
            return null;
        }

        // A caller cancels a stream whose item it can't read. Any other fault says more than this one.
        if (sent is { Status: not RpcStatusCode.Cancelled })
        {
            return null;
        }

        return new(RpcStatusCode.Internal, $"The response has null in {call.NullMember}, which is declared without '?'.");
    }

    /// <summary>Reports what this thread has serialized since <see cref="NullMembers.Clear"/>.</summary>
    public void Report(IncomingCall call)
    {
        if (NullMembers.First is { } member)
        {
            call.NullMember = member;
            Log(call.Method.Descriptor.FullName, member);
        }
    }

    /// <summary>Returns a marshaller that reports each item at once, because a stream may never end.</summary>
    public RpcMarshaller<T> Watch<T>(IncomingCall call, RpcMarshaller<T> items)
    {
        // Numbers, texts and bytes have neither members nor a scope.
        if (items is not ScopedMarshaller<T>)
        {
            return items;
        }

        return new ItemMarshaller<T>(items, call, this);
    }

    private void Log(string method, string member)
    {
        var limiter = _limiters.GetOrAdd((method, member), static (_, clock) => LogLimiter.ForCalls(clock), time);
        if (limiter.ShouldLog(out var suppressed))
        {
            LogNullMember(logger, method, member, suppressed);
        }
    }

    [LoggerMessage(1123, LogLevel.Warning,
        "{Method} sent null in {Member}, which is declared without '?', so callers with this contract can't read the response. "
        + NullMembers.Advice + " ({Suppressed} similar messages suppressed)")]
    private static partial void LogNullMember(ILogger logger, string method, string member, long suppressed);

    private sealed class ItemMarshaller<T>(RpcMarshaller<T> inner, IncomingCall call, NullMemberLog log) : RpcMarshaller<T>
    {
        internal override bool HasOnlyValues => inner.HasOnlyValues;

        public override void Write(IRpcSerializer serializer, IBufferWriter<byte> writer, in T value)
        {
            NullMembers.Clear();
            inner.Write(serializer, writer, value);
            log.Report(call);
        }

        public override T Read(IRpcSerializer serializer, ReadOnlyMemory<byte> payload) => inner.Read(serializer, payload);
    }
}
