using System.Diagnostics;
using System.Security.Claims;
using RpcNet.Diagnostics;

namespace RpcNet.Server.Internal;

/// <summary>What an operator sees of a call. It has no arguments, metadata or error text, which can hold the users' data.</summary>
/// <param name="At">The timestamp of the call's arrival, or of its failure.</param>
internal sealed record CallRecord(string Id, string Method, long At)
{
    private const int MaxNameLength = 100;

    public string? User { get; init; }

    /// <summary>The calling member's id, or the caller's address.</summary>
    public string? Caller { get; init; }

    public string? TraceId { get; init; }

    /// <summary>Whether the handler hasn't started yet.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Whether the handler has been told to stop.</summary>
    public bool IsCancelled { get; init; }

    /// <summary>Null while the call goes on.</summary>
    public RpcStatusCode? Status { get; init; }

    /// <summary>Null while the call goes on, and if it was refused.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>Describes a call that can't end meanwhile. Any thread may do that.</summary>
    public static CallRecord Of(IncomingCall call, string id, string method, long at)
    {
        var record = new CallRecord(id, method, at) { Caller = PeerAddress.Format(call.RemoteEndPoint) };

        // A door that refuses a call at once hasn't read who makes it.
        if (call.Method is null)
        {
            return record;
        }

        return record with { User = FindUser(call), Caller = call.CallingMember ?? record.Caller, TraceId = FindTraceId(call) };
    }

    private static string? FindUser(IncomingCall call)
    {
        try
        {
            var user = call.User ?? call.CreateUser();
            var name = user.Identity?.Name ?? (user.FindFirst(ClaimTypes.NameIdentifier) ?? user.FindFirst("sub"))?.Value;
            return name is null ? null : OutputText.ToPrintable(name, MaxNameLength);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The user is the application's object. It may be changing its claims, or be disposed, and that must not fail the call.
            return null;
        }
    }

    private static string? FindTraceId(IncomingCall call)
    {
        if ((call.Span.Activity ?? call.OuterActivity) is { IdFormat: ActivityIdFormat.W3C } activity)
        {
            return activity.TraceId.ToHexString();
        }

        return ActivityContext.TryParse(call.Trace.Parent, traceState: null, out var parent) ? parent.TraceId.ToHexString() : null;
    }
}
