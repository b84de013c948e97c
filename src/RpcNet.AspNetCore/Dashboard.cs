using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.AspNetCore.Access;
using RpcNet.AspNetCore.Calls;
using RpcNet.AspNetCore.Feed;
using RpcNet.AspNetCore.Page;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore;

/// <summary>The page, its stream of news and the changes that it asks for.</summary>
internal sealed class Dashboard
{
    private readonly IAdminService _admin;
    private readonly ClusterFeed _feed;
    private readonly CallConsole _calls;
    private readonly CancellationToken _stopping;

    private Dashboard(IAdminService admin, MemberConnector? connect, IServiceProvider services)
    {
        var time = services.GetKeyedService<Tuple<TimeProvider>>("RpcNet")?.Item1 ?? TimeProvider.System;
        _admin = admin;
        _feed = new ClusterFeed(admin, time);
        _calls = new CallConsole(connect, _feed.GetView, time);
        _stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
    }

    /// <summary>Maps the dashboard of the cluster that an admin service shows.</summary>
    /// <param name="endpoints">The application.</param>
    /// <param name="pattern">The page's path.</param>
    /// <param name="admin">Returns the admin service. Called for the first request.</param>
    /// <param name="connect">Connects to members to call their methods; null if users can't do that.</param>
    public static IEndpointConventionBuilder Map(
        IEndpointRouteBuilder endpoints, string pattern, Func<IAdminService> admin, MemberConnector? connect = null)
    {
        var access = new DashboardAccess(endpoints.ServiceProvider);
        var dashboard = new Lazy<Dashboard>(() => new Dashboard(admin(), connect, endpoints.ServiceProvider));
        var group = endpoints.MapGroup(pattern);
        group.WithDisplayName("RpcNet dashboard");
        group.ExcludeFromDescription();
        group.MapMethods("", [HttpMethods.Get, HttpMethods.Head], Guard(access, SendIndexAsync)).WithMetadata(access);
        group.MapMethods("{file}", [HttpMethods.Get, HttpMethods.Head], Guard(access, static context => PageFiles.SendAsync(context, (string)context.GetRouteValue("file")!)));
        group.MapGet("stream", Guard(access, context => dashboard.Value.StreamAsync(context)));
        group.MapPost("actions", Guard(access, context => dashboard.Value.ApplyAsync(context)));
        group.MapGet("services", Guard(access, context => dashboard.Value._calls.DescribeAsync(context)));
        group.MapPost("calls", Guard(access, context => dashboard.Value._calls.CallAsync(context)));
        return group;
    }

    /// <summary>The files have relative addresses, so that they work wherever the page is. For that, its own address must end with a slash.</summary>
    private static Task SendIndexAsync(HttpContext context)
    {
        var path = context.Request.PathBase.Add(context.Request.Path).ToUriComponent();
        if (path.EndsWith('/'))
        {
            return PageFiles.SendAsync(context, PageFiles.Index);
        }

        // Relative, because a proxy in front may have removed a part of the path.
        context.Response.Redirect($"{path[(path.LastIndexOf('/') + 1)..]}/{context.Request.QueryString}");
        return Task.CompletedTask;
    }

    /// <summary>Refuses requests from those who may not, and those that another site has sent.</summary>
    private static RequestDelegate Guard(DashboardAccess access, RequestDelegate next) => context =>
    {
        PageHeaders.Add(context.Response);
        if (HttpMethods.IsPost(context.Request.Method) && !PageHeaders.IsFromPage(context.Request))
        {
            return DashboardAccess.RefuseAsync(context, $"Only the page itself can ask for changes. It sends the header {PageHeaders.Change}: 1.");
        }

        return access.HandleAsync(context, next);
    };

    private async Task StreamAsync(HttpContext context)
    {
        // Otherwise the server would wait for the browsers when it stops.
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopping);
        context.Response.ContentType = "text/event-stream";

        // nginx would collect the messages.
        context.Response.Headers["X-Accel-Buffering"] = "no";
        try
        {
            // The browser shows that it's connected before the cluster has answered.
            await context.Response.WriteAsync("retry: 1000\n\n", ended.Token).ConfigureAwait(false);
            await context.Response.Body.FlushAsync(ended.Token).ConfigureAwait(false);
            await foreach (var update in _feed.ReadAsync(ended.Token).ConfigureAwait(false))
            {
                await context.Response.WriteAsync($"data: {update}\n\n", ended.Token).ConfigureAwait(false);
                await context.Response.Body.FlushAsync(ended.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The browser has gone, or the server stops.
        }
    }

    private async Task ApplyAsync(HttpContext context)
    {
        try
        {
            var action = await JsonSerializer.DeserializeAsync(context.Request.Body, PageJson.Default.PageAction, context.RequestAborted).ConfigureAwait(false);
            var result = await (action ?? throw new JsonException("There is no action.")).ApplyAsync(_admin, DescribeUser(context), context.RequestAborted).ConfigureAwait(false);
            await AnswerAsync(context, StatusCodes.Status200OK, result.Text).ConfigureAwait(false);
        }
        catch (JsonException e)
        {
            await AnswerAsync(context, StatusCodes.Status400BadRequest, e.Message).ConfigureAwait(false);
        }
        catch (RpcFaultException e)
        {
            await AnswerAsync(context, StatusCodes.Status409Conflict, e.Message).ConfigureAwait(false);
        }
    }

    private static string DescribeUser(HttpContext context) =>
        context.User.Identity?.Name is { Length: > 0 } name ? name : $"a browser at {context.Connection.RemoteIpAddress}";

    private static Task AnswerAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "application/json";
        return JsonSerializer.SerializeAsync(context.Response.Body, new PageResult(text), PageJson.Default.PageResult, context.RequestAborted);
    }
}
