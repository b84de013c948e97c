using System.Numerics;
using RpcNet.Statistics;

namespace RpcNet.Server.Internal;

/// <summary>The calls that a dispatcher has, so that an operator can see and cancel them.</summary>
/// <remarks>
/// Each processor has its own list, so that calls rarely compete for a lock. A call can't end while its list is locked, which
/// makes it safe to read a pooled call. All members can be called concurrently.
/// </remarks>
internal sealed class ActiveCalls(Func<string> createId)
{
    private readonly LinkedList<IncomingCall>[] _lists =
    [
        .. Enumerable.Range(0, (int)BitOperations.RoundUpToPowerOf2((uint)Environment.ProcessorCount))
            .Select(static _ => new LinkedList<IncomingCall>()),
    ];

    public void Add(IncomingCall call)
    {
        var node = call.Listing.Node ??= new LinkedListNode<IncomingCall>(call);
        var list = _lists[Thread.GetCurrentProcessorId() & (_lists.Length - 1)];
        lock (list)
        {
            list.AddLast(node);
        }
    }

    /// <summary>After this, an operator can't cancel the call.</summary>
    public static void Remove(IncomingCall call)
    {
        if (call.Listing.Node is { List: { } list } node)
        {
            lock (list)
            {
                list.Remove(node);
            }

            call.Listing.Cancellation?.TrySetResult();
        }
    }

    /// <summary>Returns the oldest calls of each method, oldest first, and the number of all calls.</summary>
    public (List<CallRecord> Calls, int Count) Read(int most)
    {
        List<(LinkedList<IncomingCall> List, IncomingCall Call, ServerMethod Method, long ArrivedAt)> all = [];
        foreach (var list in _lists)
        {
            lock (list)
            {
                all.AddRange(list.Select(call => (list, call, call.Method, call.ArrivedAt)));
            }
        }

        List<CallRecord> records = [];
        foreach (var (list, call, _, arrivedAt) in FairSample.Take(all.OrderBy(static c => c.ArrivedAt), static c => c.Method, most))
        {
            lock (list)
            {
                var isSameCall = call.Listing.Node!.List == list && call.ArrivedAt == arrivedAt;
                if (isSameCall)
                {
                    records.Add(Describe(call));
                }
            }
        }

        return (records, all.Count);
    }

    /// <summary>Cancels the handler's token, and makes the call fail whatever the handler returns.</summary>
    /// <returns>The call's method, and a task for the end of its handler. Null if no call has this id.</returns>
    public (string Method, Task Ended)? Cancel(string id)
    {
        foreach (var list in _lists)
        {
            lock (list)
            {
                if (list.FirstOrDefault(call => id.Equals(call.Listing.Id, StringComparison.OrdinalIgnoreCase)) is { } call)
                {
                    call.Listing.Cancellation ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                    call.RequestCancel();
                    return (call.Method.Descriptor.FullName, call.Listing.Cancellation.Task);
                }
            }
        }

        return null;
    }

    private CallRecord Describe(IncomingCall call)
    {
        call.Listing.Id ??= createId();
        return CallRecord.Of(call, call.Listing.Id, call.Method.Descriptor.FullName, call.ArrivedAt) with
        {
            IsWaiting = call.Progress == CallProgress.Admitting,
            IsCancelled = call.IsCancelledByOperator || call.CancellationToken.IsCancellationRequested,
        };
    }
}
