using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Net.Client.Configuration;
using Grpc.Net.ClientFactory;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace RpcNet.Habits.Seam.OnGrpc;

/// <summary>grpc-dotnet, on Kestrel and IHttpClientFactory.</summary>
internal sealed class GrpcStage : Stage
{
    public override async Task<ServerHost> ServeAsync(ServerPlan plan)
    {
        var app = await StartWebAsync(services => AddServer(services, plan), app => app.MapGrpcService<GrpcShop>());
        return new ServerHost(app, new Uri(app.Urls.Single()).Authority);
    }

    public override void AddClient(
        IServiceCollection services, ServerHost server, ClientPlan? plan = null, string? name = null)
    {
        plan ??= new();
        var client = services
            .AddGrpcClient<GrpcShopClient>(name ?? "shop", options => options.Address = new($"http://{server.Address}"))
            .ConfigurePrimaryHttpMessageHandler(() => new SocketsHttpHandler { UseProxy = false })
            .ConfigureChannel(channel =>
            {
                channel.UnsafeUseInsecureChannelCallCredentials = true;
                channel.ServiceConfig = new() { MethodConfigs = { CreateRetries() } };
            });
        services.AddKeyedTransient<IShop>(
            name, (scope, _) => scope.GetRequiredService<GrpcClientFactory>().CreateClient<GrpcShopClient>(client.Name));
        foreach (var filter in plan.Filters)
        {
            client.AddInterceptor(InterceptorScope.Client, scope => new ClientInterceptor(filter, scope));
        }

        if (plan.InjectsFilter)
        {
            services.AddTransient<ClientInterceptor>();
            client.AddInterceptor<ClientInterceptor>(InterceptorScope.Client);
        }

        if (plan.Token is not null)
        {
            client.AddCallCredentials(async (context, headers, scope) =>
                headers.Add("authorization", $"Bearer {await plan.Token(scope, context.CancellationToken)}"));
        }
    }

    public override IShop WithTimeout(IShop shop, TimeSpan timeout) => (GrpcShopClient)shop with { Timeout = timeout };

    public override Exception CreateFault(RpcStatusCode status) =>
        new RpcException(new Status((StatusCode)status, "The shop says no."));

    private static MethodConfig CreateRetries() => new()
    {
        Names = { new() { Service = GrpcMethods.LookUp.ServiceName, Method = GrpcMethods.LookUp.Name } },
        RetryPolicy = new()
        {
            MaxAttempts = 4,
            InitialBackoff = TimeSpan.FromMilliseconds(50),
            MaxBackoff = TimeSpan.FromSeconds(1),
            BackoffMultiplier = 2,
            RetryableStatusCodes = { StatusCode.Unavailable },
        },
    };

    private static void AddServer(IServiceCollection services, ServerPlan plan)
    {
        services.Configure<KestrelServerOptions>(
            kestrel => kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = HttpProtocols.Http2));
        services.AddSingleton(plan).AddSingleton<IServiceMethodProvider<GrpcShop>, GrpcMethods>();
        plan.Services?.Invoke(services);
        services.AddGrpc(options =>
        {
            foreach (var filter in plan.Filters)
            {
                options.Interceptors.Add<ServerInterceptor>(filter);
            }

            if (services.Any(service => service.ServiceType == typeof(Filter)))
            {
                options.Interceptors.Add<ServerInterceptor>();
            }
        });
    }
}
