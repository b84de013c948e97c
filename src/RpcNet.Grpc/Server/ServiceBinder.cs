using System.Reflection;
using Grpc.Core;
using RpcNet.Grpc.Methods;
using RpcNet.Server;
using RpcNet.Server.Internal;
using ServerCallContext = Grpc.Core.ServerCallContext;

namespace RpcNet.Grpc.Server;

/// <summary>Collects the methods of a gRPC service from its generated code, and adds them to a server.</summary>
internal sealed class ServiceBinder<TService> : ServiceBinderBase
    where TService : class
{
    private readonly List<(string Name, Func<ServiceHandlers<TService>, ServerMethod> Create)> _methods = [];

    /// <exception cref="InvalidOperationException">TService isn't a gRPC service.</exception>
    public ServiceBinder()
    {
        var type = typeof(TService);
        while (type is not null && !type.IsDefined(typeof(BindServiceMethodAttribute), inherit: false))
        {
            type = type.BaseType;
        }

        var attribute = type?.GetCustomAttribute<BindServiceMethodAttribute>(inherit: false);
        var bind = attribute?.BindType.GetMethod(attribute.BindMethodName, BindingFlags.Public | BindingFlags.Static, [typeof(ServiceBinderBase), type!])
            ?? throw new InvalidOperationException(
                $"{typeof(TService)} isn't a gRPC service. Derive it from the base class that Grpc.Tools generates, or serve a C# contract with AddService.");
        BaseClass = type!;
        bind.Invoke(null, BindingFlags.DoNotWrapExceptions, binder: null, [this, null], culture: null);
    }

    /// <summary>The generated class that the service derives from.</summary>
    public Type BaseClass { get; }

    public IEnumerable<string> MethodNames => _methods.Select(static m => m.Name);

    public void AddTo(RpcServiceMap map, IServiceProvider services)
    {
        var handlers = new ServiceHandlers<TService>(services);
        _methods.ForEach(method => map.Add(method.Create(handlers)));
        if (!map.TryGet(ServiceListing.Method.FullName, out _))
        {
            var listing = new Lazy<string>(() => ServiceListing.Write([.. map.Methods.Select(static m => m.Descriptor).Where(static m => m.Serializer is GrpcCodec)]));
            map.MapUnary(ServiceListing.Method, (_, _, _) => new ValueTask<string>(listing.Value));
        }
    }

    public override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, global::Grpc.Core.UnaryServerMethod<TRequest, TResponse>? handler)
    {
        var invoke = Open<Func<TService, TRequest, ServerCallContext, Task<TResponse>>>(method);
        Add(method, handlers => handlers.Unary((RpcUnaryMethod<TRequest, TResponse>)GrpcMethods.Of(method), invoke));
    }

    public override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler)
    {
        var invoke = Open<Func<TService, TRequest, IServerStreamWriter<TResponse>, ServerCallContext, Task>>(method);
        Add(method, handlers => handlers.ServerStreaming((RpcStreamingMethod<TRequest, RpcEmpty, TResponse>)GrpcMethods.Of(method), invoke));
    }

    public override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, ClientStreamingServerMethod<TRequest, TResponse>? handler)
    {
        var invoke = Open<Func<TService, IAsyncStreamReader<TRequest>, ServerCallContext, Task<TResponse>>>(method);
        Add(method, handlers => handlers.ClientStreaming((RpcStreamingMethod<RpcEmpty, TRequest, TResponse>)GrpcMethods.Of(method), invoke));
    }

    public override void AddMethod<TRequest, TResponse>(Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler)
    {
        var invoke = Open<Func<TService, IAsyncStreamReader<TRequest>, IServerStreamWriter<TResponse>, ServerCallContext, Task>>(method);
        Add(method, handlers => handlers.Duplex((RpcStreamingMethod<RpcEmpty, TRequest, TResponse>)GrpcMethods.Of(method), invoke));
    }

    private void Add(IMethod method, Func<ServiceHandlers<TService>, ServerMethod> create) => _methods.Add(method.ServiceName.StartsWith("rpcnet.", StringComparison.Ordinal)
        ? throw new InvalidOperationException($"{method.ServiceName} can't be served, because names that begin with \"rpcnet.\" belong to RpcNet. Change the package in the .proto file.")
        : ($"{method.ServiceName}/{method.Name}", create));

    /// <summary>Returns a delegate that calls the override of the object that it's given.</summary>
    private TDelegate Open<TDelegate>(IMethod method)
        where TDelegate : Delegate =>
        BaseClass.GetMethod(method.Name, BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly, typeof(TDelegate).GenericTypeArguments[1..^1])?.CreateDelegate<TDelegate>()
        ?? throw new InvalidOperationException($"{BaseClass} has no method for {method.FullName}.");
}
