using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet;
using RpcNet.AspNetCore.OpenApi;
using RpcNet.AspNetCore.Services;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Authorization;
using RpcNet.Hosting.Configuration;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Serves contracts as HTTP and JSON.</summary>
public static partial class RpcServiceEndpointExtensions
{
    /// <summary>Maps each method of a contract to <c>POST /service/method</c>, with the arguments as a JSON object.</summary>
    /// <remarks>
    /// A method with <see cref="RpcMethodAttribute.ReadOnly"/> also answers GET, with the arguments in the query.
    /// Calls go to this process's service if it has one, or else through the contract's client. The service authorizes the HTTP caller, who never
    /// gets this process's own rights. Methods that HTTP can't carry are named in the log. Each endpoint has its <see cref="RpcMethod"/> as
    /// metadata, and attributes such as <c>[EnableRateLimiting]</c> from the contract and a local service's class.
    /// <para>
    /// Server-sent events start with the first item, or with a comment after 5 s. When the application stops, streams fail at
    /// the end of the drain (<c>RpcNet:Server:DrainTimeout</c>).
    /// </para>
    /// <para>
    /// A request gets 413 if its JSON exceeds <c>RpcNet:Server:MaxMessageBytes</c>, if its message exceeds 5 times that limit, or if its
    /// objects exceed 16 times that limit (at least 16 MiB). RpcNet reads a request again if it expands far, so constructors and
    /// converters can run twice. A request that the memory budget refuses hasn't run. A call that finds no memory later also gets 429,
    /// but its handler may have run.
    /// </para>
    /// <para>
    /// If the constructor needs a member with <c>[JsonIgnore]</c>, it gets an empty value. A derived type's discriminator is accepted in
    /// any position. A member with the discriminator's name receives its value, and isn't written twice.
    /// </para>
    /// </remarks>
    /// <typeparam name="TService">The contract.</typeparam>
    /// <param name="endpoints">The application, or a group of its routes.</param>
    /// <param name="methods">Chooses the methods to expose; null exposes all.</param>
    /// <param name="client">The name of the client to call through, if there are several or also a local service.</param>
    /// <returns>A builder for conventions such as RequireAuthorization, RequireCors and RequireRateLimiting.</returns>
    /// <exception cref="InvalidOperationException">TService isn't a contract, belongs to RpcNet, or has neither a service nor a client.</exception>
    [RequiresUnreferencedCode("The HTTP endpoints read the JSON attributes and converters of messages by reflection.")]
    [RequiresDynamicCode("The HTTP endpoints create JSON converters at run time.")]
    public static IEndpointConventionBuilder MapRpcService<TService>(this IEndpointRouteBuilder endpoints, Func<RpcMethod, bool>? methods = null, string? client = null)
        where TService : class
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var (contract, services) = (RpcContracts.Get<TService>(), endpoints.ServiceProvider);
        if (contract.Methods.Any(BuiltInServices.Contains))
        {
            throw new InvalidOperationException($"{contract.ServiceName} belongs to RpcNet and can't be exposed. Call it from an endpoint of your own.");
        }

        var sockets = services.GetRequiredService<IOptions<SocketTransportOptions>>().Value;
        sockets.MaxReadBufferSize = ReadAhead.Limit(sockets.MaxReadBufferSize);
        var backend = ServiceBackend.Find(contract, client, services);
        var logger = SafeLogger.Create(services.GetRequiredService<ILoggerFactory>(), ServiceBackend.LogCategory);
        var binder = new ContractBinder<TService>(methods ?? (static _ => true), backend.Implementation, logger);
        contract.Bind(binder);
        binder.Omitted.ForEach(omitted => LogOmitted(logger, omitted.Method.FullName, omitted.Reason));
        var group = endpoints.MapGroup("").WithTags(contract.ServiceName);
        var openApi = new OpenApiBridge(contract.ServiceName, logger);
        foreach (var model in binder.Methods)
        {
            RequestDelegate handle = new MethodEndpoint(model, backend, services.GetClock(), logger).HandleAsync;
            var pattern = RoutePatternFactory.Parse("/" + model.Method.FullName.Replace("{", "{{", StringComparison.Ordinal).Replace("}", "}}", StringComparison.Ordinal));

            // The API explorer only lists endpoints with a MethodInfo. That of the contract would make it describe the types by other rules.
            var endpoint = group.Map(pattern, handle)
                .WithMetadata(new HttpMethodMetadata(model.Verbs), model.Method, handle.Method)
                .WithDisplayName($"RPC: {model.Method}");
            endpoint.DisableCookieRedirect()
                .WithMetadata(MethodAttributes.ReadOthers(typeof(TService), model.Declaration, backend.Implementation));
            openApi.Describe(endpoint, model);
        }

        return group;
    }

    [LoggerMessage(6003, LogLevel.Warning, "{Method} isn't available over HTTP, because {Reason}")]
    private static partial void LogOmitted(ILogger logger, string method, string reason);
}
