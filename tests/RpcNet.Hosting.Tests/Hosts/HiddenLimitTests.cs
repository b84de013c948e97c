using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting.Tests.Authorization;
using RpcNet.Server;

namespace RpcNet.Hosting.Tests.Hosts;

/// <summary>The limit of a class behind a decorator or a factory applies, or the start says that it doesn't.</summary>
public sealed class HiddenLimitTests
{
    [RpcService("tests.Press")]
    public interface IPress
    {
        Task RunAsync();
    }

    [RpcService("tests.Oven")]
    public interface IOven
    {
        Task RunAsync();
    }

    [Theory(Timeout = 60_000)]
    [InlineData("decorator", 2, false)]
    [InlineData("decorator from a factory", 2, false)]
    [InlineData("decorator of an unknown class", null, true)]
    [InlineData("factory with a choice", null, true)]
    [InlineData("another class", null, false)]
    public async Task Limit_OfAClassThatIsNotServedItself_AppliesOrIsReported(string way, int? slots, bool isReported)
    {
        await using var host = await SecuredHost.StartAsync(rpc => _ = way switch
        {
            "decorator" => rpc.AddService<IPress, Decorator>().Services.AddScoped<IPress, Press>(),
            "decorator from a factory" =>
                rpc.AddService<IPress, IPress>().Services.AddScoped<IPress>(static _ => new Decorator(new Press())),
            "decorator of an unknown class" => rpc.AddService<IPress>(new Decorator(new Press())).Services,
            "factory with a choice" => rpc.AddService<IOven, IOven>().Services.AddScoped<IOven>(static _ => new SmallOven()),
            _ => rpc.AddService<IOven, LargeOven>().Services,
        });

        var server = host.Host.Services.GetRequiredService<RpcServer>();
        var method = server.Services.Methods.Single(static m => m.Descriptor.Name == "Run");
        Assert.Equal((slots, isReported), (method.Load.Slots, host.Log.Has(2036)));
    }

    private sealed class Decorator(IPress inner) : IPress
    {
        public Task RunAsync() => inner.RunAsync();
    }

    private sealed class Press : IPress
    {
        [RpcConcurrencyLimit(2)]
        public Task RunAsync() => Task.CompletedTask;
    }

    [RpcConcurrencyLimit(1)]
    private sealed class SmallOven : IOven
    {
        public Task RunAsync() => Task.CompletedTask;
    }

    private sealed class LargeOven : IOven
    {
        public Task RunAsync() => Task.CompletedTask;
    }
}
