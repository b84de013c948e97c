using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Client;
using RpcNet.Compatibility.Tests.Version01.Support;
using RpcNet.Filters;
using RpcNet.Hosting;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.Compatibility.Tests.Version01;

/// <summary>Servers that are set up as in 0.1 refuse what they refused then, and its retry filter still gets a call through.</summary>
public sealed class ServerTests
{
    [Theory]
    [InlineData("RpcNet:Servers:outer")]
    [InlineData("Elsewhere")]
    public async Task FurtherServer_HasItsOwnLimitsAndInheritsNoDetailedErrors(string section)
    {
        await using var host = await RpcTestHost.StartAsync(
            builder =>
            {
                builder.Services.AddRpcNet().AddService<INamer, Namer>();
                builder.Services.AddRpcNet("outer", builder.Configuration.GetSection(section)).AddService<INamer, Namer>();
            },
            new RpcTestHostOptions
            {
                Settings =
                {
                    ["RpcNet:Server:EnableDetailedErrors"] = "true",
                    [$"{section}:Listen:Address"] = "127.0.0.1:7401",
                    [$"{section}:Server:Limits:MessageBytes"] = "2000",
                },
            });
        await using var channel = Connect(host, host.Services.GetRequiredKeyedService<IRpcNetEndpoint>("outer").LocalEndPoint!);
        var (inner, outer) = (host.CreateClient<INamer>(), channel.CreateClient<INamer>());

        Assert.Equal(3000, await inner.MeasureAsync(new byte[3000]));
        Assert.Equal(1000, await outer.MeasureAsync(new byte[1000]));
        Assert.Equal(RpcStatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcFaultException>(() => outer.MeasureAsync(new byte[3000]).AsTask())).Status);
        Assert.Contains("the details", (await Assert.ThrowsAsync<RpcFaultException>(() => inner.FailAsync())).Message);
        Assert.DoesNotContain("the details", (await Assert.ThrowsAsync<RpcFaultException>(() => outer.FailAsync())).Message);
    }

    [Theory]
    [InlineData(null, 1)]
    [InlineData(1, 1)]
    [InlineData(3, 3)]
    public async Task RetryFilter_ServerIsBusy_SendsACallThatIsNotIdempotentAgain(int? maxAttempts, int expected)
    {
        var entered = new TaskCompletionSource();
        var gate = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        await using var host = await RpcTestHost.StartAsync(
            builder => builder.Services.AddRpcNet(static o => o.Server.MaxConcurrentCalls = 1).Map("a/wait", (_, _) =>
            {
                entered.TrySetResult();
                return new(gate.Task);
            }));
        var counter = new Counter();
        await using var channel = Connect(host, host.EndPoint!, maxAttempts is { } most ? [new RpcRetryFilter(new RpcRetryOptions { MaxAttempts = most }), counter] : [counter]);
        var running = host.Channel.CallAsync("a/wait", default);
        await entered.Task;

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => channel.CallAsync("a/wait", default).AsTask());
        gate.SetResult(default);
        await running;
        Assert.Equal((RpcStatusCode.ResourceExhausted, expected), (fault.Status, counter.Attempts));
    }

    private static RpcChannel Connect(RpcTestHost host, System.Net.EndPoint endPoint, params IRpcFilter[] filters) => new(
        host.Network.CreateTransport("caller"),
        new RpcChannelOptions { EndPoint = endPoint, Filters = filters, Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust } });

    private sealed class Counter : IRpcFilter
    {
        public int Attempts { get; private set; }

        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            Attempts++;
            return next(context);
        }
    }
}
