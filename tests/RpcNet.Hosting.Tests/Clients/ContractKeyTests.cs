using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Balancing;
using RpcNet.Hosting.Admin;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Clients;

public sealed record Booking(int? Room);

public readonly record struct TenantId(Guid Value);

[RpcService("test.Keyed")]
public interface IKeyed
{
    Task TextAsync([RpcAffinityKey] string? key);

    Task LastAsync(int a, int b, int c, int d, int e, int f, int g, [RpcAffinityKey] long key = 0);

    Task MemberAsync([RpcAffinityKey(nameof(Booking.Room))] Booking? booking);

    Task UploadAsync(Stream body, [RpcAffinityKey("Value")] TenantId? tenant);

    IAsyncEnumerable<int> ConverseAsync(IAsyncEnumerable<int> input, int other, [RpcAffinityKey] DayOfWeek key);

    IAsyncEnumerable<int> DownloadAsync([RpcAffinityKey] byte key, [RpcResume] int position = 0);
}

public sealed class ContractKeyTests : ILoadBalancer
{
    private string? _key;

    int ILoadBalancer.Select(EndpointSet candidates, in SelectionRequest request)
    {
        _key = request.AffinityKey;
        return 0;
    }

    [Fact]
    public async Task Key_OfEveryTypeAndKindOfCall_ReachesTheBalancer()
    {
        await using var host = await RpcTestHost.StartAsync(b => b.Services.AddRpcClient<IKeyed>("cluster:!none").Services
            .AddRpcNet().AddCluster(o => o.Balancing.CreateBalancer = () => this));
        var client = host.Services.GetRequiredService<IKeyed>();
        var id = Guid.NewGuid();
        CultureInfo.CurrentCulture = new CultureInfo("") { NumberFormat = { NegativeSign = "~" } };

        await HasKeyAsync("acme", client.TextAsync("acme"));
        await HasKeyAsync(null, client.TextAsync(null));
        await HasKeyAsync("own", client.WithCallOptions(new() { AffinityKey = "own" }).TextAsync("acme"));
        await HasKeyAsync("-8", client.LastAsync(1, 2, 3, 4, 5, 6, 7, -8));
        await HasKeyAsync("12", client.MemberAsync(new Booking(12)));
        await HasKeyAsync(null, client.MemberAsync(null));
        await HasKeyAsync($"{id}", client.UploadAsync(Stream.Null, new TenantId(id)));
        await HasKeyAsync("00000005", client.ConverseAsync(AsyncEnumerable.Empty<int>(), 1, DayOfWeek.Friday).CountAsync().AsTask());
        await HasKeyAsync("9", client.DownloadAsync(9).CountAsync().AsTask());

        async Task HasKeyAsync(string? key, Task call)
        {
            Assert.Equal(RpcStatusCode.Unimplemented, (await Assert.ThrowsAsync<RpcFaultException>(() => call)).Status);
            Assert.Equal(key, _key);
        }
    }

    [Fact]
    public async Task Canary_OfAMember_IsShownToOperators()
    {
        await using var host = await RpcTestHost.StartAsync(
            static b => b.Services.AddRpcNet().AddCluster(), new() { Settings = { ["RpcNet:Canary:Tags"] = "version=2" } });
        var update = await host.CreateClient<IAdminService>().WatchAsync(new()).FirstAsync();
        Assert.Equal("version=2", update.Members.Single(m => m.Id == update.Observer).Canary?.Tags);
    }
}
