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
    private readonly LogLimiter _failures = LogLimiter.ForCalls(time);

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

    /// <summary>The messages of a service and about limits pass. RpcNet's other ones name servers and addresses, so they go to the log.</summary>
    public Status ToOutside(RpcMethod method, Status status)
    {
        switch (status.DebugException)
        {
            case OperationCanceledException when Stopped.IsCancellationRequested:
                return CreateUnavailable().Status;
            case RpcFaultException shortage when RequestMemory.IsShortage(shortage):
                _failures.Log(count => GatewayLog.NotForwarded(logger, method.FullName, channel.Target.ToString(), status.Detail, count));
                return NoMemory;
            case RpcFaultException { Status: RpcStatusCode.ResourceExhausted } when LargeMetadata.IsCauseOf(status.Detail):
                _failures.Log(count => GatewayLog.NotForwarded(logger, method.FullName, channel.Target.ToString(), status.Detail, count));
                return new Status(status.StatusCode, LargeMetadata.ToOutside(status.Detail));
            case null or OperationCanceledException:
            case RpcFaultException { MayHaveExecuted: true } fault when Faults.IsAnswer(fault):
            case RpcFaultException { Status: not (RpcStatusCode.Unavailable or RpcStatusCode.Unimplemented or RpcStatusCode.Internal or RpcStatusCode.DeadlineExceeded) }:
                return new Status(status.StatusCode, ServerHint.Remove(status.Detail));
            case RpcFaultException { Status: RpcStatusCode.DeadlineExceeded }:
                return new Status(status.StatusCode, "Deadline Exceeded");
        }

        _failures.Log(count => GatewayLog.NotForwarded(logger, method.FullName, channel.Target.ToString(), status.Detail, count));

        // The gateway only forwards methods that a server has listed, so the servers that have it are down.
        return status.StatusCode is StatusCode.Unavailable or StatusCode.Unimplemented
            ? CreateUnavailable().Status
            : new Status(status.StatusCode, "The call failed. See the gateway's log for the reason.");
    }
}
