using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Timeouts;
using Microsoft.AspNetCore.RateLimiting;

namespace RpcNet.Grpc.Server;

/// <summary>Runs ASP.NET Core's rate limiter and request timeouts around the calls whose endpoints ask for them.</summary>
internal sealed class EndpointMiddleware
{
    private readonly RequestDelegate _pipeline;

    public EndpointMiddleware(IServiceProvider services)
    {
        RequestDelegate run = static http => http.Features.Get<Func<Task>>()!();
        run = Prepend(services, HasTimeout, static app => app.UseRequestTimeouts(), run);
        _pipeline = Prepend(services, HasRateLimit, static app => app.UseRateLimiter(), run);
    }

    public static bool IsNeededBy(Endpoint endpoint) => HasRateLimit(endpoint) || HasTimeout(endpoint);

    /// <exception cref="RpcFaultException">The rate limit has refused the call, or its time is over.</exception>
    public async ValueTask RunAsync(RpcCallContext call, Endpoint endpoint, RpcFilterDelegate filters)
    {
        var context = new GrpcServerCallContext(call, endpoint, accessor: null);
        var http = context.GetHttpContext();
        Task? running = null;
        http.Features.Set<Func<Task>>(() => running = RunWithinTimeAsync());
        await _pipeline(http).ConfigureAwait(false);

        // The middleware turns a refusal, and some exceptions, into an HTTP status.
        await (running ?? throw new RpcFaultException(RpcStatusCode.ResourceExhausted, "Rate limit exceeded.")).ConfigureAwait(false);

        async Task RunWithinTimeAsync()
        {
            var timeout = http.Features.Get<IHttpRequestTimeoutFeature>()?.RequestTimeoutToken ?? default;
            using var registration = timeout.Register(context.Cancel);
            try
            {
                await filters(call).ConfigureAwait(false);
            }
            catch (Exception e) when (timeout.IsCancellationRequested
                && e is OperationCanceledException or RpcFaultException { Status: RpcStatusCode.Cancelled })
            {
                throw new RpcFaultException(RpcStatusCode.DeadlineExceeded, "The request has timed out.");
            }
        }
    }

    private static bool HasRateLimit(Endpoint endpoint) => endpoint.Metadata.GetMetadata<EnableRateLimitingAttribute>() is not null;

    private static bool HasTimeout(Endpoint endpoint) =>
        endpoint.Metadata.Any(static m => m is RequestTimeoutAttribute or RequestTimeoutPolicy);

    private static RequestDelegate Prepend(
        IServiceProvider services, Func<Endpoint, bool> applies, Func<IApplicationBuilder, IApplicationBuilder> use, RequestDelegate next)
    {
        try
        {
            var middleware = use(new ApplicationBuilder(services)).Use(_ => next).Build();
            return http => applies(http.GetEndpoint()!) ? middleware(http) : next(http);
        }
        catch (InvalidOperationException)
        {
            // The application hasn't added the middleware's services, so the web server ignores the convention too.
            return next;
        }
    }
}
