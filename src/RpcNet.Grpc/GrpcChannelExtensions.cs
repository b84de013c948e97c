using Grpc.Core;
using RpcNet.Client;
using RpcNet.Grpc.Client;

namespace RpcNet.Grpc;

/// <summary>Lets generated gRPC clients use a channel of RpcNet.</summary>
public static class GrpcChannelExtensions
{
    /// <summary>Returns a channel for gRPC clients: <c>new GreeterClient(channel.AsGrpcChannel())</c>.</summary>
    /// <param name="channel">An <see cref="RpcChannel"/> or another invoker. The caller still disposes it.</param>
    /// <param name="credentials">Adds headers such as a token to each call.</param>
    public static ChannelBase AsGrpcChannel(this RpcInvoker channel, CallCredentials? credentials = null)
    {
        ArgumentNullException.ThrowIfNull(channel);
        return new Channel(new RpcCallInvoker(channel, credentials, TimeProvider.System));
    }

    private sealed class Channel(RpcCallInvoker invoker) : ChannelBase(invoker.Target)
    {
        public override CallInvoker CreateCallInvoker() => invoker;
    }
}
