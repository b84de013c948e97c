using Microsoft.Extensions.Hosting;
using RpcNet.Client;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp.Gateway;

/// <summary>A gateway drains and closes in the same phases as the rest of its host.</summary>
public sealed class GatewayStopTests
{
    [Fact(Timeout = 90_000)]
    public async Task Drain_BeforeTheHostsServicesHaveSeenTheStop_HasNotStarted()
    {
        await using var deployment = await new Deployment
        {
            ConfigureFront = static builder => builder.Configuration["RpcNet:Server:DrainTimeout"] = "1ms",
        }.StartAsync();
        deployment.Script.OnCall = static (_, token) => Task.Delay(100, token);

        deployment.Front.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        var outcome = await deployment.CallAsync(Door.Gateway, new Call(RpcMethodKind.ServerStreaming));
        Assert.Equal(RpcStatusCode.Ok, outcome.Status);
    }

    [Theory(Timeout = 90_000)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Channel_InAnyOrderOfRegistration_ClosesBeforeTheHostHasStopped(bool isGatewayFirst)
    {
        var spy = new ChannelSpy();
        Task<Exception?>? afterStop = null;
        await using var deployment = await new Deployment
        {
            ConfigureFront = builder => spy.AddTo(builder.Services),
            MapFront = app =>
            {
                Action map = () => app.MapRpcGrpcGateway(Deployment.Target);
                Action watch = () => app.Lifetime.ApplicationStopped.Register(() => afterStop = spy.TryConnectAsync());
                (isGatewayFirst ? map + watch : watch + map)();
            },
        }.StartAsync();

        await deployment.Front.Services.GetRequiredService<IHost>().StopAsync();

        Assert.Null(await spy.WhileServicesStop!);
        Assert.IsType<ObjectDisposedException>(await afterStop!);
    }

    private sealed class ChannelSpy : IRpcChannelFactory, IHostedService
    {
        private IRpcChannelFactory _factory = null!;
        private RpcChannel _channel = null!;

        public Task<Exception?>? WhileServicesStop { get; private set; }

        public void AddTo(IServiceCollection services)
        {
            var create = services.Single(static d => d.ServiceType == typeof(IRpcChannelFactory)).ImplementationFactory!;
            services.AddSingleton<IHostedService>(this).AddSingleton<IRpcChannelFactory>(provider =>
            {
                _factory = (IRpcChannelFactory)create(provider);
                return this;
            });
        }

        public RpcChannel Create(string target, Action<RpcClientOptions>? configure = null) =>
            _channel = _factory.Create(target, configure);

        public async Task<Exception?> TryConnectAsync() => await Record.ExceptionAsync(async () => await _channel.ConnectAsync());

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => WhileServicesStop ??= TryConnectAsync();
    }
}
