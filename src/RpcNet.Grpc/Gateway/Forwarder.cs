using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Diagnostics;
using RpcNet.Framing;
using RpcNet.Grpc.Calls;
using RpcNet.Grpc.Client;
using RpcNet.Hosting.Clients;

namespace RpcNet.Grpc.Gateway;

/// <summary>Makes the calls of outside callers to one target, and decides what they may learn about a failure.</summary>
internal sealed class Forwarder(RpcChannel channel, TimeProvider time, ILogger logger, OutsideDoors doors)
{
    private readonly ConcurrentDictionary<StatusCode, LogLimiter> _failures = new();

    /// <summary>Cancelled when the host has waited long enough for calls.</summary>
    public CancellationToken Stopped => doors.Stopped;

    public OutsideDoors Doors => doors;

    public static Status NoMemory => new(StatusCode.ResourceExhausted, "The gateway has no memory for the call. Try again later.");

    public static RpcException CreateUnavailable() => new(new Status(StatusCode.Unavailable, "The service is unavailable."));

    /// <exception cref="RpcException">InvalidArgument: a header is malformed.</exception>
    public ForwardedCall Start(RpcMethod method, ServerCallContext context, RequestMemory memory)
    {
        var http = context.GetHttpContext();
        var metadata = OutsideHeaders.CreateMetadata(http.Connection.RemoteIpAddress);
        try
        {
            OutsideHeaders.AddAll(metadata, http.Request.Headers);
        }
        catch (RpcFaultException malformed)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, malformed.Message));
        }

        GatewayCaching.CheckRequest(http, metadata);
        metadata.Add(CallHeaders.Host, http.Request.Host.Value ?? "");
        if (http.Request.Headers.GrpcEncoding is [{ } encoding])
        {
            metadata.Add(CallHeaders.Encoding, encoding);
        }

        var timeout = GrpcCall.ToTimeout(context.Deadline, TimeProvider.System);
        var options = AdaptedCalls.Forwarded(metadata, timeout, ClientChannels.FindScopeOfRequest(channel, http.RequestServices));
        var call = new GrpcCall(channel, options, authentication: null, context.CancellationToken);
        return new ForwardedCall(call, method, context, memory, this);
    }

    /// <summary>Returns the status for the outside caller, and logs what it leaves out.</summary>
    public Status ToOutside(RpcMethod method, Status status)
    {
        switch (status.DebugException)
        {
            case OperationCanceledException when Stopped.IsCancellationRequested:
                return CreateUnavailable().Status;
            case null or OperationCanceledException:
                return new Status(status.StatusCode, status.Detail);
            case RpcFaultException shortage when RequestMemory.IsShortage(shortage):
                Log(method, status);
                return NoMemory;
            case RpcFaultException { Status: RpcStatusCode.Unimplemented, MayHaveExecuted: false }:
                // The gateway only forwards methods that a server has listed, so the servers that have it are down.
                Log(method, status);
                return CreateUnavailable().Status;
            case RpcFaultException { Status: RpcStatusCode.DeadlineExceeded } late when !Faults.IsAnswer(late) && !PublicFaults.HidesText(late):
                return new Status(status.StatusCode, "Deadline Exceeded");
            case RpcFaultException fault:
                if (PublicFaults.HidesText(fault))
                {
                    Log(method, status);
                }

                return new Status(status.StatusCode, PublicFaults.Describe(fault));
            default:
                Log(method, status);
                return new Status(status.StatusCode, "The call failed. See the gateway's log for the reason.");
        }
    }

    private void Log(RpcMethod method, Status status) => _failures
        .GetOrAdd(status.StatusCode, static (_, time) => LogLimiter.ForCalls(time), time)
        .Log(count => GatewayLog.NotForwarded(logger, method.FullName, channel.Target.ToString(), status.DebugException!.Message, count));
}
