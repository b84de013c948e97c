using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using RpcNet.Cluster;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Tests.Support;

/// <summary>An admin service whose cluster the test writes.</summary>
internal sealed class FakeAdmin : IAdminService
{
    private readonly Channel<ClusterUpdate> _updates = Channel.CreateUnbounded<ClusterUpdate>();
    private int _watches;

    /// <summary>How many streams are open.</summary>
    public int Watches => Volatile.Read(ref _watches);

    /// <summary>How many streams were opened.</summary>
    public int Started { get; private set; }

    /// <summary>What was asked for, such as "drain worker-1 for alice".</summary>
    public ConcurrentQueue<string> Actions { get; } = [];

    public static MemberInfo Member(string id, string? zone = null) => new()
    {
        Id = id,
        Name = id,
        State = MemberState.Alive,
        Address = "127.0.0.1:1",
        Since = DateTimeOffset.UtcNow.AddHours(-2),
        Version = "1.4.2",
        Phi = 0,
        InFlight = 0,
        Tags = zone is null ? [] : new() { ["zone"] = zone },
    };

    public static ClusterUpdate Update(params IEnumerable<MemberInfo> members) =>
        new() { Observer = "director", HasQuorum = true, Time = DateTimeOffset.UtcNow, Members = [.. members] };

    public void Send(ClusterUpdate update) => Assert.True(_updates.Writer.TryWrite(update));

    public async IAsyncEnumerable<ClusterUpdate> WatchAsync(WatchRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Assert.True(request is { Follow: true, Events: true, Traffic: true });
        Started++;
        Interlocked.Increment(ref _watches);
        try
        {
            await foreach (var update in _updates.Reader.ReadAllAsync(cancellationToken))
            {
                if (update.Observer.Length == 0)
                {
                    throw new RpcFaultException(RpcStatusCode.Unavailable, "This member has stopped to observe the cluster.");
                }

                yield return update;
            }
        }
        finally
        {
            Interlocked.Decrement(ref _watches);
        }
    }

    /// <summary>Ends the stream with an error.</summary>
    public void Fail() => Send(new ClusterUpdate { Observer = "" });

    public ValueTask<ActionResult> DrainAsync(ActionRequest request, CancellationToken cancellationToken) => Act("drain", request);

    public ValueTask<ActionResult> ResumeAsync(ActionRequest request, CancellationToken cancellationToken) => Act("resume", request);

    public ValueTask<ActionResult> EvictAsync(ActionRequest request, CancellationToken cancellationToken) => Act("evict", request);

    public ValueTask<ActionResult> SetTagsAsync(TagsRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public ValueTask<ActionResult> CancelAsync(CancelRequest request, CancellationToken cancellationToken) =>
        Act($"cancel {request.Call} at", new ActionRequest { Member = request.Member, OnBehalfOf = request.OnBehalfOf });

    private ValueTask<ActionResult> Act(string action, ActionRequest request)
    {
        Actions.Enqueue($"{action} {request.Member} for {request.OnBehalfOf}");
        return request.Member == "missing"
            ? throw new RpcFaultException(RpcStatusCode.NotFound, "No member is called 'missing'.")
            : new(new ActionResult { Member = request.Member, Text = $"{request.Member} gets no new calls" });
    }
}
