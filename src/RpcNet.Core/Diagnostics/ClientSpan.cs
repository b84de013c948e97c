using System.Diagnostics;
using System.Net;

namespace RpcNet.Diagnostics;

/// <summary>What the attempts of an outgoing call add to its span. The attempts of a hedged call use it concurrently.</summary>
internal sealed class ClientSpan(Activity? activity)
{
    /// <summary>A call that waits for a server can make any number of attempts.</summary>
    private const int MaxEvents = 32;

    private int _events;

    /// <summary>Null if only the duration is recorded.</summary>
    public Activity? Activity => activity;

    /// <summary>The server that was contacted last; null before the first attempt.</summary>
    public IPEndPoint? Server { get; set; }

    /// <summary>An attempt has failed, and the call goes on.</summary>
    public void OnAttemptFailed(IPEndPoint server, RpcStatusCode status) => AddEvent("rpcnet.attempt.failed", server, status);

    /// <summary>The call is sent to a second server because the first one is slow.</summary>
    public void OnHedged(IPEndPoint server) => AddEvent("rpcnet.attempt.hedged", server, status: null);

    /// <summary>Adds the attributes that the call's metric doesn't have.</summary>
    /// <param name="target">The target's name; null if the target is an address.</param>
    public void End(string? target)
    {
        if (activity is { IsAllDataRequested: true })
        {
            activity.SetTag("rpcnet.target", target);
            RpcTelemetry.SetPeer(activity, Server is { Port: > 0 } ? Server : null);
        }
    }

    private void AddEvent(string name, IPEndPoint server, RpcStatusCode? status)
    {
        if (activity is { IsAllDataRequested: true } && Interlocked.Increment(ref _events) <= MaxEvents)
        {
            activity.AddEvent(new ActivityEvent(name, tags: new()
            {
                ["network.peer.address"] = server.Address.ToString(),
                ["network.peer.port"] = server.Port,
                ["rpc.response.status_code"] = status is { } code ? RpcTelemetry.NameOf(code) : null,
            }));
        }
    }
}
