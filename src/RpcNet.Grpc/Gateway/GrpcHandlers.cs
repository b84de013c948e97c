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
using RpcNet.Memory;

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
        ReadMessage);

    private readonly Dictionary<string, RequestDelegate> _standard;
    private readonly RequestDelegate[] _byKind;
    private readonly RequestDelegate _refuse;
    private readonly GatewayRoutes _routes;
    private readonly OutsideMemory _memory;
    private readonly MethodMemory _standardMemory = new();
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
        var reflection = GatewayReflection.Bind(routes, application.GetRequiredService<IHostEnvironment>().IsDevelopment());
        _standard = Build(container, [Health.BindService(new GatewayHealth(routes, time, lifetime.ApplicationStopping)), .. reflection]);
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

        var destination = http.Features.Get<Destination>();
        var hasSeveral = destination is { Method.Kind: var kind }
            ? kind is RpcMethodKind.ClientStreaming or RpcMethodKind.Bidirectional
            : service != Health.Descriptor.FullName;
        var methodMemory = destination is null ? _standardMemory : _memory.GetForwarded(destination.Method);
        using var memory = new RequestMemory(_memory, http.Connection.RemoteIpAddress, http.Connection.Id, methodMemory);
        http.Features.Set(memory);
        using var body = new GatewayBody(http, memory, _maxMessageBytes, hasSeveral);
        await body.RunAsync(handler ?? _refuse).ConfigureAwait(false);
        memory.ReleaseArguments();
        if (http.Response.HasStarted && memory.Call.Bytes > RequestMemory.ResponseBufferBytes)
        {
            await WaitUntilSentAsync(http).ConfigureAwait(false);
        }
    }

    /// <summary>Grpc.AspNetCore leaves a single response in the web server's buffer. It must count for as long as it's there.</summary>
    private static async Task WaitUntilSentAsync(HttpContext http)
    {
        try
        {
            await http.Response.BodyWriter.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (InvalidOperationException)
        {
            // The deadline has ended the response.
        }
    }

    private static byte[] ReadMessage(DeserializationContext context)
    {
        try
        {
            return context.PayloadAsNewBuffer();
        }
        catch (OutOfMemoryException)
        {
            throw new RpcException(Forwarder.NoMemory);
        }
    }

    private static ServerServiceDefinition DefineForwarding()
    {
        UnaryServerMethod<byte[], byte[]> unary = static (request, context) =>
            Start(context, request).UnaryAsync(request);
        ServerStreamingServerMethod<byte[], byte[]> download = static (request, output, context) =>
            Start(context, request).ServerStreamingAsync(request, output);
        ClientStreamingServerMethod<byte[], byte[]> upload = static (input, context) =>
            Start(context, []).ClientStreamingAsync(input);
        DuplexStreamingServerMethod<byte[], byte[]> duplex = static (input, output, context) =>
            Start(context, []).DuplexAsync(input, output);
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

    /// <summary>Starts a call if the memory budget admits it.</summary>
    private static ForwardedCall Start(ServerCallContext context, byte[] request)
    {
        var features = context.GetHttpContext().Features;
        var (forwarder, method) = features.Get<Destination>()!;
        var memory = features.Get<RequestMemory>()!;
        try
        {
            memory.HoldArguments(request.Length);
        }
        catch (RpcFaultException noRoom)
        {
            throw GatewayBody.ToOutside(noRoom);
        }

        if (memory.FindRefusal() is { } refusal)
        {
            throw GatewayBody.ToOutside(refusal);
        }

        return forwarder.Start(method, context, memory);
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
