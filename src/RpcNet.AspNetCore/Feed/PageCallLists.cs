using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>The running and the failed calls, for the page.</summary>
internal sealed class PageCallLists(CallLists calls)
{
    /// <summary>The most calls in each list. Every browser gets both lists each second.</summary>
    public const int MaxCalls = 50;

    public IEnumerable<PageListedCall> Running => calls.Running.Select(static call => new PageListedCall(call));

    public IEnumerable<PageListedCall> Failed => calls.Failed.Select(static call => new PageListedCall(call));

    public string RunningText => calls.DescribeRunning();

    public string FailedText => calls.DescribeFailed();
}

/// <summary>A <see cref="CallInfo"/> with its times in milliseconds.</summary>
internal sealed class PageListedCall(CallInfo call)
{
    public string Id => call.Id;

    public string Member => call.Member;

    public string Method => call.Method;

    public long Age => (long)call.Age.TotalMilliseconds;

    public string? State => call.State;

    public string? Status => call.Status?.ToString();

    public double? Duration => call.Duration?.TotalMilliseconds;

    public string? User => call.User;

    public string? Caller => call.Caller;

    public string? TraceId => call.TraceId;
}
