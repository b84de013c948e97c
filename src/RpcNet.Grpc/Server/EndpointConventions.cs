using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;
using RpcNet.Grpc.Calls;
using RpcNet.Hosting;

namespace RpcNet.Grpc.Server;

/// <summary>Applies the host, the rate limit and the timeout of a method's endpoint, so that RpcNet isn't a way around them.</summary>
/// <param name="own">Has the method's attributes; applies if the web server has no endpoint for it.</param>
/// <param name="server">The name of its server; null for the process's own.</param>
/// <param name="services">The host's services.</param>
internal sealed partial class EndpointConventions(Endpoint own, string? server, IServiceProvider services)
{
    private Endpoint? _final;
    private bool _isFree;

    /// <summary>The web server builds its endpoints after RpcNet has started.</summary>
    public Endpoint Endpoint => _final ?? KestrelEndpoints.FindEndpoint(Path, services) ?? own;

    private string Path => own.Metadata.GetRequiredMetadata<GrpcMethodMetadata>().Method.FullName;

    /// <summary>RpcNet's clients name no host, so only the port can match.</summary>
    private HostString OwnHost => new($"-:{services.GetRequiredKeyedService<IRpcNetEndpoint>(server).LocalEndPoint?.Port}");

    /// <summary>Reads the endpoints of a class once the host has started, and warns about what RpcNet refuses or ignores.</summary>
    public static void Watch(string service, List<EndpointConventions> methods, IServiceProvider services) =>
        services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.Register(() =>
        {
            var logger = SafeLogger.Create(services.GetRequiredService<ILoggerFactory>(), "RpcNet.Grpc");
            methods.SelectMany(static m => m.Read()).Distinct().ToList().ForEach(problem => LogDifference(logger, service, problem));
        });

    public RpcFilterDelegate Around(RpcFilterDelegate filters) => call => _isFree ? filters(call) : RunAsync(call, filters);

    private IEnumerable<string> Read()
    {
        var metadata = (_final = Endpoint).Metadata;
        _isFree = !EndpointMiddleware.IsNeededBy(_final) && CallHeaders.IsAllowed(default, metadata);
        if (!CallHeaders.IsAllowed(OwnHost, metadata))
        {
            yield return $"RequireHost, so RpcNet's clients can't call it. To let them, add the host \"*:{OwnHost.Port}\"";
        }

        if (metadata.GetMetadata<IRequestSizeLimitMetadata>() is { MaxRequestBodySize: not null })
        {
            yield return "a request size limit, which RpcNet ignores. Set the server's MaxMessageBytes";
        }

        if (_final.RequestDelegate?.Method.Module.Assembly is { } code && code != typeof(GrpcMethodMetadata).Assembly)
        {
            yield return "an endpoint filter, which RpcNet doesn't run. Move its code to an interceptor";
        }
    }

    private ValueTask RunAsync(RpcCallContext call, RpcFilterDelegate filters)
    {
        var endpoint = Endpoint;
        if (!CallHeaders.IsAllowed(call.IsForwarded ? CallHeaders.HostOf(call) : OwnHost, endpoint.Metadata))
        {
            throw new RpcFaultException(RpcStatusCode.PermissionDenied, "The method isn't served for this host.");
        }

        return EndpointMiddleware.IsNeededBy(endpoint)
            ? services.GetRequiredService<EndpointMiddleware>().RunAsync(call, endpoint, filters)
            : filters(call);
    }

    [LoggerMessage(6111, LogLevel.Warning, "The endpoint of {Service} has {Problem}")]
    private static partial void LogDifference(ILogger logger, string service, string problem);
}
