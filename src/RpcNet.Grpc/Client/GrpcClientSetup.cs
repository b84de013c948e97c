using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Clients;

namespace RpcNet.Grpc.Client;

/// <summary>What the application has added to one gRPC client; complete when the host is built.</summary>
internal sealed class GrpcClientSetup(string name)
{
    public string Name => name;

    public List<Func<IServiceProvider, Interceptor>> Interceptors { get; } = [];

    public List<Func<AuthInterceptorContext, Metadata, IServiceProvider, Task>> Credentials { get; } = [];

    public static GrpcClientSetup GetOrAdd(IRpcClientBuilder builder)
    {
        if (Find(builder) is not { } setup)
        {
            builder.Services.AddSingleton(setup = new GrpcClientSetup(builder.Name));
        }

        return setup;
    }

    /// <exception cref="InvalidOperationException">The builder is that of a C# contract.</exception>
    public static GrpcClientSetup Of(IRpcClientBuilder builder, string method) => Find(builder)
        ?? throw new InvalidOperationException($"{method} is for clients of AddRpcGrpcClient. For the client {builder.Name}, use AddFilter or AddBearerToken.");

    public CallInvoker CreateInvoker(IServiceProvider services, Type client)
    {
        var credentials = Credentials.Count == 0 ? null : CallCredentials.FromInterceptor(async (context, metadata) =>
        {
            foreach (var authenticate in Credentials)
            {
                await authenticate(context, metadata, services).ConfigureAwait(false);
            }
        });
        var channels = services.GetRequiredService<ClientChannels>();
        var channel = channels.GetChannel(name, client);
        var invoker = new RpcCallInvoker(channel, credentials, TimeProvider.System) { Scope = channels.FindScope(channel, services) };
        return invoker.Intercept([.. Interceptors.Select(create => create(services))]);
    }

    private static GrpcClientSetup? Find(IRpcClientBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Services.Where(static d => d.ServiceType == typeof(GrpcClientSetup))
            .Select(static d => (GrpcClientSetup)d.ImplementationInstance!)
            .FirstOrDefault(s => s.Name.Equals(builder.Name, StringComparison.OrdinalIgnoreCase));
    }
}
