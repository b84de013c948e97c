using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using RpcNet.ArgumentValidation;
using RpcNet.Framing;
using RpcNet.Messages;
using RpcNet.Server.Internal;

namespace RpcNet.Server;

/// <summary>The services and methods of a server. Add them before you create the server.</summary>
public sealed class RpcServiceMap
{
    private readonly Dictionary<string, ServerMethod> _methods = new(StringComparer.Ordinal);
    private readonly List<IRpcContract> _contracts = [];

    /// <summary>The contracts of the services.</summary>
    public IReadOnlyList<IRpcContract> Contracts => _contracts;

    /// <summary>Adds a service. <paramref name="activate"/> returns the implementation for each call.</summary>
    /// <exception cref="InvalidOperationException">The interface isn't a contract, or one of its methods was already added.</exception>
    public RpcServiceMap AddService<TService>(Func<RpcCallContext, TService> activate)
        where TService : class
    {
        ArgumentNullException.ThrowIfNull(activate);
        var hasLimit = new ConcurrentDictionary<Type, bool>();
        var hasRule = new ConcurrentDictionary<(Type Class, RpcMethod Method), bool>();
        return AddService(Limits is null ? activate : call => Check(activate(call), (ServerCallContext)call), typeof(TService));

        // A call gets its slot before the filters, and a factory may need what they provide.
        TService Check(TService service, ServerCallContext call)
        {
            var type = service?.GetType() ?? typeof(TService);
            if (hasLimit.GetOrAdd(type, HasOwnLimit<TService>))
            {
                throw new InvalidOperationException(
                    $"[RpcConcurrencyLimit] of {type.Name} can't apply behind a factory. Move it to the contract, or add an instance.");
            }

            if (call.Call.Method.Guard is null && hasRule.GetOrAdd((type, call.Method), HasRule<TService>))
            {
                throw AuthorizeAttributes.CreateHostlessException(call.Method);
            }

            return service!;
        }
    }

    /// <summary>Adds a service with a single implementation for all calls.</summary>
    /// <exception cref="InvalidOperationException">The interface isn't a contract, or one of its methods was already added.</exception>
    public RpcServiceMap AddService<TService>(TService instance)
        where TService : class
    {
        ArgumentNullException.ThrowIfNull(instance);
        return AddService(_ => instance, instance.GetType());
    }

    /// <summary>Adds a unary method without a contract.</summary>
    /// <param name="name">"service/method".</param>
    /// <param name="handler">Handles a call.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="InvalidOperationException">The name was already added.</exception>
    public RpcServiceMap MapUnary<TRequest, TResponse>(
        string name, Func<TRequest, RpcCallContext, CancellationToken, ValueTask<TResponse>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var (service, method) = SplitName(name);
        var descriptor = new RpcUnaryMethod<TRequest, TResponse>(
            service, method, RpcMarshaller.Value<TRequest>(), RpcMarshaller.Value<TResponse>());
        descriptor.BindTo(MessageUses.FindScope(nameof(MapUnary), name, typeof(TRequest), typeof(TResponse)));
        Add(new UnaryServerMethod<TRequest, TResponse>(descriptor, handler), handler);
        return this;
    }

    /// <summary>Adds a unary method with a descriptor, for example to mark it as idempotent.</summary>
    /// <param name="method">The descriptor.</param>
    /// <param name="handler">Handles a call.</param>
    /// <exception cref="InvalidOperationException">The name was already added.</exception>
    public RpcServiceMap MapUnary<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, Func<TRequest, RpcCallContext, CancellationToken, ValueTask<TResponse>> handler)
    {
        ArgumentNullException.ThrowIfNull(method);
        ArgumentNullException.ThrowIfNull(handler);
        Add(new UnaryServerMethod<TRequest, TResponse>(method, handler), handler);
        return this;
    }

    /// <summary>Adds a unary method with raw bytes as its request and response.</summary>
    /// <param name="name">"service/method".</param>
    /// <param name="handler">Handles a call.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="InvalidOperationException">The name was already added.</exception>
    public RpcServiceMap Map(
        string name, Func<ReadOnlyMemory<byte>, RpcCallContext, CancellationToken, ValueTask<ReadOnlyMemory<byte>>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        var (service, method) = SplitName(name);
        Add(new UnaryServerMethod<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(
            new RpcUnaryMethod<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>(service, method, RpcMarshaller.Raw, RpcMarshaller.Raw),
            handler), handler);
        return this;
    }

    /// <summary>
    /// Validates the arguments and stream items of all methods, also of those added later, with their DataAnnotations attributes and
    /// IValidatableObject, also asynchronous ones. An invalid call fails with InvalidArgument and
    /// <see cref="RpcFaultException.ValidationErrors"/>.
    /// </summary>
    /// <remarks>In a trimmed application, creating the server fails if a method takes a type that none of the contracts uses.</remarks>
    public RpcServiceMap AddValidation()
    {
        CreateValidators = () =>
        {
            var validated = Methods.Where(static m => m is { IsBuiltIn: false, Descriptor.Serializer: null });
            foreach (var methods in validated.GroupBy(static m => m.Descriptor.Scope))
            {
                var catalog = new RuleCatalog(_contracts, RuleCatalog.IsApplicationTrimmed) { Scope = methods.Key };
                foreach (var method in methods)
                {
                    method.Validator = catalog.CreateValidator(method.Descriptor, method.Handler);
                }
            }
        };
        return this;
    }

    /// <summary>Null in a host, which applies the limits itself because it knows the settings and the container.</summary>
    internal MethodLimits? Limits { get; init; } = new(static message => new InvalidOperationException(message));

    /// <summary>Adds a method of the server itself, in place of that of an earlier server with this map.</summary>
    internal void Replace(ServerMethod method) => _methods[method.Descriptor.FullName] = method;

    /// <summary>Null without validation, so that the trimmer can remove what it needs.</summary>
    internal Action? CreateValidators { get; private set; }

    /// <summary>Names the application's own delegate of a method that was added with an adapter.</summary>
    internal void SetHandler(string name, Delegate handler) => _methods[name].Handler = handler;

    internal bool TryGet(string name, [MaybeNullWhen(false)] out ServerMethod method) => _methods.TryGetValue(name, out method);

    internal IEnumerable<ServerMethod> Methods => _methods.Values;

    /// <summary>Explains to the caller and in the log why a method can't be called.</summary>
    internal string DescribeMissing(string name, byte codec)
    {
        name = RpcText.ToPrintable(name);
        var slash = name.LastIndexOf('/');
        var service = slash < 0 ? name : name[..slash];
        return _methods.Values.Any(m => m.Descriptor.ServiceName == service)
            ? $"{name} isn't available: the server's service {service} has no method {name[(slash + 1)..]}. Server and client probably have different versions of the contract."
            : $"{name} isn't available: the server has no service {service}. Add it to the server with {(service == "rpcnet.Director" ? "AddDirector" : codec == Codecs.Grpc ? "AddGrpcService" : "AddService")}, or call another server.";
    }

    private static (string Service, string Method) SplitName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var slash = name.LastIndexOf('/');
        return slash > 0 && slash < name.Length - 1
            ? (name[..slash], name[(slash + 1)..])
            : throw new ArgumentException($"'{name}' isn't a valid method name. Use the form \"service/method\".", nameof(name));
    }

    internal void Add(ServerMethod method, Delegate? handler = null, Func<RpcCallContext, object>? activate = null)
    {
        method.Handler = handler;
        method.Activate = activate;
        ReadAttributes(method, () => handler is null ? [] : [handler.Method]);
        if (!_methods.TryAdd(method.Descriptor.FullName, method))
        {
            throw new InvalidOperationException($"The method '{method.Descriptor.FullName}' was already added.");
        }
    }

    private static bool HasOwnLimit<TService>(Type type)
        where TService : class => RpcContracts.Get<TService>().Methods
            .SelectMany(m => ContractMethods.FindMembers(typeof(TService), m, type))
            .Any(static m => !(m as Type ?? m.DeclaringType!).IsInterface && MethodLimits.HasLimit(m));

    private static bool HasRule<TService>((Type Class, RpcMethod Method) served) =>
        AuthorizeAttributes.AreOn(ContractMethods.FindMembers(typeof(TService), served.Method, served.Class));

    /// <summary>A host reads the attributes itself.</summary>
    private void ReadAttributes(ServerMethod method, Func<MemberInfo[]> findMembers)
    {
        if (Limits is not null)
        {
            var members = findMembers();
            Limits.Apply(method, members);
            method.NeedsGuard = AuthorizeAttributes.AreOn(members);
        }
    }

    private RpcServiceMap AddService<TService>(Func<RpcCallContext, TService> activate, Type implementation)
        where TService : class
    {
        var contract = RpcContracts.Get<TService>();
        contract.Bind(new Binder<TService>(this, activate));
        _contracts.Add(contract);
        foreach (var method in Methods.Where(m => !m.IsBuiltIn && ReferenceEquals(m.Activate, activate)))
        {
            ReadAttributes(method, () => ContractMethods.FindMembers(typeof(TService), method.Descriptor, implementation));
        }

        return this;
    }

    private sealed class Binder<TService>(RpcServiceMap map, Func<RpcCallContext, TService> activate) : IRpcMethodBinder<TService>
        where TService : class
    {
        public void Unary<TRequest, TResponse>(
            RpcUnaryMethod<TRequest, TResponse> method, Func<TService, TRequest, CancellationToken, ValueTask<TResponse>> handler) =>
            map.Add(new UnaryServerMethod<TRequest, TResponse>(
                method, (request, context, token) => handler(context.Call.GetService(activate), request, token)), activate: activate);

        public void ClientStreaming<TRequest, TInput, TOutput>(
            RpcStreamingMethod<TRequest, TInput, TOutput> method,
            Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, ValueTask<TOutput>> handler) =>
            map.Add(new ClientStreamingServerMethod<TRequest, TInput, TOutput>(
                method, (request, input, context, token) => handler(context.Call.GetService(activate), request, input, token)),
                activate: activate);

        public void Streaming<TRequest, TInput, TOutput>(
            RpcStreamingMethod<TRequest, TInput, TOutput> method,
            Func<TService, TRequest, IAsyncEnumerable<TInput>, CancellationToken, IAsyncEnumerable<TOutput>> handler) =>
            map.Add(new StreamingServerMethod<TRequest, TInput, TOutput>(
                method, (request, input, context, token) => handler(context.Call.GetService(activate), request, input, token)),
                activate: activate);
    }
}
