using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.AspNetCore.Tests.Support;
using RpcNet.Hosting;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Tests;

public sealed class ReusedAddressTests
{
    [Fact(Timeout = 60_000)]
    public async Task Console_AtTheAddressOfAnotherProcess_AsksItNothing()
    {
        var admin = new FakeAdmin();
        await using var host = await WebHost.StartAsync(
            static builder => builder.Services.AddRpcNet().AddService<IOrders>(new Orders("stranger")),
            app => Dashboard.Map(app, "/rpcnet", () => admin, (_, token) => ConnectToItselfAsync(app.Services, token)).AllowAnonymous());
        await using var news = await News.OpenAsync(host.Client);
        admin.Send(FakeAdmin.Update(FakeAdmin.Member("a") with { Address = "127.0.0.1:1", NamesItself = true }));
        await news.NextAsync();

        var answer = await host.Client.GetStringAsync(
            new Uri("rpcnet/services?member=a", UriKind.Relative), TestContext.Current.CancellationToken);

        Assert.Contains("another process has the address of the member", answer);
    }

    private static async ValueTask<MemberChannel> ConnectToItselfAsync(IServiceProvider services, CancellationToken token)
    {
        var address = services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint;
        var channel = services.GetRequiredService<IRpcChannelFactory>().Create($"{address}");
        await channel.ConnectAsync(cancellationToken: token);
        return new MemberChannel(channel, channel);
    }
}
