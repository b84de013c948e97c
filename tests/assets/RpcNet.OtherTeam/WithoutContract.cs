using Microsoft.Extensions.DependencyInjection;
using RpcNet.Client;
using RpcNet.Hosting;

namespace OtherTeam;

/// <summary>Sends the shared types in the ways that need no contract.</summary>
public static class WithoutContract
{
    public static void MapEcho(IRpcNetBuilder rpc) => rpc.MapUnary<Price, Price>("plain/Echo", static (price, _) => new(price));

    public static ValueTask<Price> EchoAsync(RpcChannel channel, Price price) => channel.CallAsync<Price, Price>("plain/Echo", price);

    public static void AddTopic(IRpcNetBuilder rpc) => rpc.AddClusterTopic<Review>();
}
