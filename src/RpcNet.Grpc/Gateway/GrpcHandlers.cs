using System.Buffers;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RpcNet.Grpc.Gateway;

/// <summary>
/// Passes a request to the handler of Grpc.AspNetCore for its kind of call, which does the framing, compression, limits and deadlines. The
/// handlers come from a container of their own, so the application needn't call AddGrpc. If it does, its options apply.
/// </summary>
internal sealed class GrpcHandlers
{
    private const string Own = "rpcnet.Gateway";
    private const string Refuse = nameof(Refuse);

    private static readonly Marshaller<byte[]> Bytes = Marshallers.Create(
        static (bytes, context) =>
        {
            context.SetPayloadLength(bytes.Length);
            context.GetBufferWriter().Write(bytes);
            context.Complete();
        },
        static context => context.PayloadAsNewBuffer());

    private readonly Dictionary<string, RequestDelegate> _standard;
    private readonly RequestDelegate[] _byKind;
    private readonly RequestDelegate _refuse;
    private readonly GatewayRoutes _routes;
    private readonly OutsideMemory _memory;
    private readonly int _maxMessageBytes;

    public GrpcHandlers(IServiceProvider application, GatewayRoutes routes, TimeProvider time)
    {
        _routes = routes;
        var lifetime = application.GetRequiredService<IHostApplicationLifetime>();
        var container = CreateContainer(application);
        lifetime.ApplicationStopped.Register(container.Dispose);
        _memory = application.GetRequiredService<OutsideMemory>();
        _maxMessageBytes = container.GetRequiredService<IOptions<GrpcServiceOptions>>().Value.MaxReceiveMessageSize ?? int.MaxValue;
        lifetime.ApplicationStarted.Register(
            () => routes.All.ToList().ForEach(r => _ = r.Catalog.ReportHttpRulesAsync(lifetime.ApplicationStopping)));
        var own = Build(container, DefineForwarding());
        _byKind = [.. Enum.GetValues<RpcMethodKind>().Select(kind => own[$"/{Own}/{kind}"])];
        _refuse = own[$"/{Own}/{Refuse}"];
        _standard = Build(container, [Health.BindService(new GatewayHealth(routes, time, lifetime.ApplicationStopping)), .. GatewayReflection.Bind(routes)]);
    }

    public static bool IsStandard(string service) => GatewayReflection.StandardServices.Any(s => s.FullName == service);

    public async Task HandleAsync(HttpContext http, string service, string name)
    {
        var handler = IsStandard(service) ? _standard.GetValueOrDefault($"/{service}/{name}") : null;
        try
        {
            if (handler is null && !IsStandard(service) && _routes.Find(service) is { } route
                && await route.Catalog.FindAsync(service, name, http.RequestAborted).ConfigureAwait(false) is { } method)
            {
                http.Features.Set(new Destination(route.Forwarder, method));
                handler = _byKind[(int)method.Kind];
            }
            else if (handler is null)
            {
                // If the application has misspelled the service's name, this makes the log say so.
                await Task.WhenAll(_routes.All.Where(static r => r.Services.Length > 0).Select(r => r.Catalog.ListAsync(http.RequestAborted))).ConfigureAwait(false);
                http.Features.Set(new RpcException(new Status(StatusCode.Unimplemented, "Method is unimplemented.")));
            }
        }
        catch (RpcException unavailable)
        {
            http.Features.Set(unavailable);
        }

        var hasSeveral = http.Features.Get<Destination>() is { Method.Kind: var kind }
            ? kind is RpcMethodKind.ClientStreaming or RpcMethodKind.Bidirectional
            : service != Health.Descriptor.FullName;
        using var body = new GatewayBody(http, _memory, _maxMessageBytes, hasSeveral);
        await body.RunAsync(handler ?? _refuse).ConfigureAwait(false);
    }

    private ServerServiceDefinition DefineForwarding()
    {
        UnaryServerMethod<byte[], byte[]> unary = (request, context) => CallOf(context, request).UnaryAsync(request);
        ServerStreamingServerMethod<byte[], byte[]> download = (request, output, context) =>
            CallOf(context, request).ServerStreamingAsync(request, output);
        ClientStreamingServerMethod<byte[], byte[]> upload = static (input, context) => CallOf(context).ClientStreamingAsync(input);
        DuplexStreamingServerMethod<byte[], byte[]> duplex = static (input, output, context) => CallOf(context).DuplexAsync(input, output);
        DuplexStreamingServerMethod<byte[], byte[]> refuse = static (_, _, context) => throw context.GetHttpContext().Features.Get<RpcException>()!;
        return ServerServiceDefinition.CreateBuilder()
            .AddMethod(Describe(MethodType.Unary, nameof(RpcMethodKind.Unary)), unary)
            .AddMethod(Describe(MethodType.ServerStreaming, nameof(RpcMethodKind.ServerStreaming)), download)
            .AddMethod(Describe(MethodType.ClientStreaming, nameof(RpcMethodKind.ClientStreaming)), upload)
            .AddMethod(Describe(MethodType.DuplexStreaming, nameof(RpcMethodKind.Bidirectional)), duplex)
            .AddMethod(Describe(MethodType.DuplexStreaming, Refuse), refuse)
            .Build();
    }

    private static Method<byte[], byte[]> Describe(MethodType type, string name) => new(type, Own, name, Bytes, Bytes);

    private static ForwardedCall CallOf(ServerCallContext context)
    {
        var (forwarder, method) = context.GetHttpContext().Features.Get<Destination>()!;
        return forwarder.Start(method, context);
    }

    /// <summary>Counts the request, and its copy on the way to the server, until the call ends.</summary>
    private ForwardedCall CallOf(ServerCallContext context, byte[] request)
    {
        try
        {
            if (_memory.Hold(2L * request.Length) is { } held)
            {
                context.GetHttpContext().Response.RegisterForDispose(held);
            }
        }
        catch (RpcFaultException refusal)
        {
            throw GatewayBody.ToOutside(refusal);
        }

        return CallOf(context);
    }

    private static ServiceProvider CreateContainer(IServiceProvider application)
    {
        var services = new ServiceCollection().AddSingleton(application.GetRequiredService<ILoggerFactory>()).AddLogging();
        services.AddGrpc();
        if (application.GetService<IGrpcServiceActivator<object>>() is not null)
        {
            services.AddSingleton(application.GetRequiredService<IOptions<GrpcServiceOptions>>());
        }

        return services.BuildServiceProvider();
    }

    /// <summary>Returns the handlers by their paths.</summary>
    private static Dictionary<string, RequestDelegate> Build(IServiceProvider container, params ServerServiceDefinition[] definitions)
    {
        var routes = new RouteCollector(container);
        Array.ForEach(definitions, definition => routes.MapGrpcService(definition));
        return routes.DataSources.SelectMany(static source => source.Endpoints)
            .Where(static e => e.Metadata.GetMetadata<GrpcMethodMetadata>() is not null)
            .ToDictionary(static e => e.Metadata.GetMetadata<GrpcMethodMetadata>()!.Method.FullName, static e => e.RequestDelegate!);
    }

    private sealed record Destination(Forwarder Forwarder, RpcMethod Method);

    private sealed class RouteCollector(IServiceProvider services) : IEndpointRouteBuilder
    {
        public IServiceProvider ServiceProvider => services;

        public ICollection<EndpointDataSource> DataSources { get; } = [];

        public IApplicationBuilder CreateApplicationBuilder() => new ApplicationBuilder(services);
    }
}
