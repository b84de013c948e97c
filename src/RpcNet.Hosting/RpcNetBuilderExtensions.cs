using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using RpcNet;
using RpcNet.Hosting;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;
using RpcNet.Server;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>What a host serves, and the filters around it.</summary>
public static class RpcNetBuilderExtensions
{
    /// <summary>What the trimmer must keep of a service, so that its attributes can be read.</summary>
    private const DynamicallyAccessedMemberTypes Reflected = DynamicallyAccessedMemberTypes.All;

    /// <summary>Serves a contract with a class from the container: a new object and a new scope for each call, unless registered otherwise.</summary>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <typeparam name="TImplementation">The class that implements it, or a type for which the container has one.</typeparam>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">TService isn't a contract.</exception>
    public static IRpcNetBuilder AddService<[DynamicallyAccessedMembers(Reflected)] TService, [DynamicallyAccessedMembers(Reflected)] TImplementation>(
        this IRpcNetBuilder builder)
        where TService : class
        where TImplementation : class, TService => Serve<TService, TImplementation>(builder, decorated: null);

    /// <summary>Serves a contract with a decorator, and applies the attributes of the class behind it.</summary>
    /// <remarks>
    /// The decorator gets the class in any way that it likes, so this method doesn't register the class. The decorator's own [Authorize]
    /// attributes apply too, but its [AllowAnonymous] doesn't open a method.
    /// </remarks>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <typeparam name="TImplementation">The class that does the work. Its attributes, such as [Authorize], apply to all calls.</typeparam>
    /// <typeparam name="TDecorator">The class that gets the calls, or a type for which the container has one, such as the contract.</typeparam>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">TService isn't a contract.</exception>
    public static IRpcNetBuilder AddService<
        [DynamicallyAccessedMembers(Reflected)] TService,
        [DynamicallyAccessedMembers(Reflected)] TImplementation,
        [DynamicallyAccessedMembers(Reflected)] TDecorator>(this IRpcNetBuilder builder)
        where TService : class
        where TImplementation : class, TService
        where TDecorator : class, TService
    {
        KeptClasses.Add(typeof(TImplementation));
        return Serve<TService, TDecorator>(builder, typeof(TImplementation));
    }

    /// <summary>Serves a contract with one object for all calls.</summary>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <returns>The builder.</returns>
    /// <exception cref="InvalidOperationException">TService isn't a contract.</exception>
    public static IRpcNetBuilder AddService<[DynamicallyAccessedMembers(Reflected)] TService>(this IRpcNetBuilder builder, TService instance)
        where TService : class
    {
        ArgumentNullException.ThrowIfNull(instance);
        var registration = RpcNetBuilder.ServerOf(builder);
        var served = new ServedObject(typeof(TService), instance.GetType(), () => ServiceDescriptor.Singleton(instance));
        registration.AddService(map => map.AddService(instance), BoundMethods<TService>.Find(), served);
        return builder;
    }

    /// <summary>Serves one unary method without an interface.</summary>
    /// <typeparam name="TRequest">The argument.</typeparam>
    /// <typeparam name="TResponse">The result.</typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="name">"service/method".</param>
    /// <param name="handler">Answers a request.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder MapUnary<TRequest, TResponse>(
        this IRpcNetBuilder builder, string name, Func<TRequest, RpcCallContext, CancellationToken, ValueTask<TResponse>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Map(builder, name, handler, map => map.MapUnary(name, handler));
    }

    /// <summary>Serves one unary method without an interface.</summary>
    /// <typeparam name="TRequest">The argument.</typeparam>
    /// <typeparam name="TResponse">The result.</typeparam>
    /// <param name="builder">The builder.</param>
    /// <param name="name">"service/method".</param>
    /// <param name="handler">Answers a request.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder MapUnary<TRequest, TResponse>(
        this IRpcNetBuilder builder, string name, Func<TRequest, CancellationToken, ValueTask<TResponse>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Map(
            builder, name, handler, map => map.MapUnary<TRequest, TResponse>(name, (request, _, cancellationToken) => handler(request, cancellationToken)));
    }

    /// <summary>Serves one unary method that takes and gives raw bytes.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="name">"service/method".</param>
    /// <param name="handler">Answers a request; its bytes are valid until the answer is complete.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder Map(
        this IRpcNetBuilder builder,
        string name,
        Func<ReadOnlyMemory<byte>, RpcCallContext, CancellationToken, ValueTask<ReadOnlyMemory<byte>>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Map(builder, name, handler, map => map.Map(name, handler));
    }

    /// <summary>Serves one unary method that takes and gives raw bytes.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="name">"service/method".</param>
    /// <param name="handler">Answers a request; its bytes are valid until the answer is complete.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder Map(
        this IRpcNetBuilder builder, string name, Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask<ReadOnlyMemory<byte>>> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return Map(builder, name, handler, map => map.Map(name, (request, _, cancellationToken) => handler(request, cancellationToken)));
    }

    /// <summary>
    /// Runs a filter from the container around every call of the application's services, inside of the ones added before: a new object for each
    /// call, unless registered otherwise.
    /// </summary>
    /// <typeparam name="TFilter">The filter.</typeparam>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddFilter<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TFilter>(
        this IRpcNetBuilder builder)
        where TFilter : class, IRpcFilter
    {
        builder.Services.TryAddTransient<TFilter>();
        return builder.AddFilter(static (context, next) => context.Services!.GetRequiredService<TFilter>().InvokeAsync(context, next));
    }

    /// <summary>Runs a filter around every call of the application's services, inside of the ones added before.</summary>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddFilter(this IRpcNetBuilder builder, IRpcFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        RpcNetBuilder.ServerOf(builder).Filters.Add(filter);
        return builder;
    }

    /// <summary>Runs code around every call of the application's services, inside of the filters added before.</summary>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddFilter(this IRpcNetBuilder builder, Func<RpcCallContext, RpcFilterDelegate, ValueTask> filter) =>
        builder.AddFilter(new RpcInlineFilter(filter));

    /// <summary>
    /// Serves the health of the host's checks over RPC (rpcnet.Health/Check), for probes.
    /// </summary>
    /// <remarks>
    /// The whole server ("") is "SERVING" while no check is unhealthy. A service is judged by the checks that bear its name as a tag,
    /// and by RpcNet's own. Everyone who can connect can ask for the health, so that probes need no identity. The server's filters don't run.
    /// </remarks>
    /// <param name="builder">The builder.</param>
    /// <param name="predicate">The checks that count; null takes all.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddHealthService(this IRpcNetBuilder builder, Func<HealthCheckRegistration, bool>? predicate = null)
    {
        var registration = RpcNetBuilder.ServerOf(builder);
        builder.Services.AddHealthChecks();
        registration.Services.Add((map, services) => map.AddBuiltInServices(async (service, cancellationToken) =>
        {
            var report = await services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Counts, cancellationToken).ConfigureAwait(false);
            return report.Status != HealthStatus.Unhealthy;

            bool Counts(HealthCheckRegistration check) => predicate?.Invoke(check) != false
                && (service.Length == 0 || check.Tags.Contains(service) || check.Tags.Contains(RpcNetHealthChecksBuilderExtensions.Tag));
        }));
        return builder;
    }

    /// <summary>
    /// Validates the arguments and stream items of this server's methods with their DataAnnotations attributes and IValidatableObject. An
    /// invalid call fails with InvalidArgument and <see cref="RpcFaultException.ValidationErrors"/>, after the filters and before the handler.
    /// </summary>
    /// <remarks>
    /// <c>ValidationContext</c> provides the call's services. Objects from computed properties, and members with <c>[IgnoreDataMember]</c>,
    /// aren't checked. The fault lists up to 200 errors, within the metadata limit. If a <c>Stream</c> parameter has rules, the server
    /// doesn't start.
    /// </remarks>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddValidation(this IRpcNetBuilder builder)
    {
        RpcNetBuilder.ServerOf(builder).Services.Add(static (map, _) => map.AddValidation());
        return builder;
    }

    /// <summary>
    /// Believes the users that members of this process's cluster forward (<see cref="RpcClientOptions.ForwardUser"/>). Such a call has the
    /// user's rights, and never the member's. Other callers can't forward a user.
    /// </summary>
    /// <remarks>
    /// The user keeps its authentication scheme and expiration. If a web endpoint's policy lists several schemes, ASP.NET Core doesn't
    /// report which scheme succeeded. A rule on this server that lists schemes must then allow all of the endpoint's schemes.
    /// </remarks>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AcceptForwardedUsers(this IRpcNetBuilder builder)
    {
        RpcNetBuilder.ServerOf(builder).AcceptsUsers = true;
        return builder;
    }

    /// <summary>Serves calls of a further codec, beside MessagePack.</summary>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddSerializer(this IRpcNetBuilder builder, IRpcSerializer serializer)
    {
        ArgumentNullException.ThrowIfNull(serializer);
        RpcNetBuilder.ServerOf(builder).Serializers.Add(serializer);
        return builder;
    }

    private static IRpcNetBuilder Serve<[DynamicallyAccessedMembers(Reflected)] TService, [DynamicallyAccessedMembers(Reflected)] TServed>(
        IRpcNetBuilder builder, Type? decorated)
        where TService : class
        where TServed : class, TService
    {
        var registration = RpcNetBuilder.ServerOf(builder);
        var methods = BoundMethods<TService>.Find();
        if (!typeof(TServed).IsAbstract)
        {
            builder.Services.TryAddTransient<TServed>();
        }

        KeptClasses.Add(typeof(TServed));
        var served = new ServedObject(
            typeof(TService),
            typeof(TServed),
            () => builder.Services.LastOrDefault(static d => !d.IsKeyedService && d.ServiceType == typeof(TServed)))
        {
            Decorated = decorated,
        };
        registration.AddService(
            static map => map.AddService<TService>(static call => call.Services!.GetRequiredService<TServed>()),
            methods,
            served);
        return builder;
    }

    private static IRpcNetBuilder Map(IRpcNetBuilder builder, string name, Delegate handler, Action<RpcServiceMap> add)
    {
        RpcNetBuilder.ServerOf(builder).AddService(add + (map => map.SetHandler(name, handler)), [name], new ServedDelegate(handler));
        return builder;
    }
}
