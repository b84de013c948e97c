using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Primitives;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Clients;

/// <summary>Reads the HTTP request that is being handled. Its types are found by name, because a worker may lack ASP.NET Core.</summary>
internal sealed class WebRequests(IServiceProvider services)
{
    private const string Http = "Microsoft.AspNetCore.Http";
    private const string Authentication = "Microsoft.AspNetCore.Authentication";
    private const string InHttp = $", {Http}.Abstractions";
    private const string InAuthentication = $", {Authentication}.Abstractions";

    private static readonly PropertyInfo? Context = Find(Type.GetType($"{Http}.IHttpContextAccessor{InHttp}"), "HttpContext");
    private static readonly PropertyInfo? User = Find(Type.GetType($"{Http}.HttpContext{InHttp}"), "User");
    private static readonly PropertyInfo? Services = Find(Type.GetType($"{Http}.HttpContext{InHttp}"), "RequestServices");
    private static readonly PropertyInfo?[] Headers =
    [
        Find(Type.GetType($"{Http}.HttpContext{InHttp}"), "Request"),
        Find(Type.GetType($"{Http}.HttpRequest{InHttp}"), "Headers"),
    ];

    private static readonly PropertyInfo? Features = Find(Type.GetType($"{Http}.HttpContext{InHttp}"), "Features");
    private static readonly PropertyInfo?[] Ticket =
    [
        Find(Type.GetType($"{Authentication}.IAuthenticateResultFeature{InAuthentication}"), "AuthenticateResult"),
        Find(Type.GetType($"{Authentication}.AuthenticateResult{InAuthentication}"), "Ticket"),
    ];

    private static readonly PropertyInfo? Scheme =
        Find(Type.GetType($"{Authentication}.AuthenticationTicket{InAuthentication}"), "AuthenticationScheme");

    private static readonly PropertyInfo?[] Expires =
    [
        Find(Type.GetType($"{Authentication}.AuthenticationTicket{InAuthentication}"), "Properties"),
        Find(Type.GetType($"{Authentication}.AuthenticationProperties{InAuthentication}"), "ExpiresUtc"),
    ];

    private readonly object? _accessor = Context is null ? null : services.GetService(Context.DeclaringType!);

    /// <summary>The HttpContext; null outside of a request, and after its end.</summary>
    public object? Current => Get(_accessor, Context);

    public static void AddAccessor(IServiceCollection services)
    {
        if (Context is not null && Type.GetType($"{Http}.HttpContextAccessor, {Http}") is { } accessor)
        {
            services.TryAddSingleton(Context.DeclaringType!, accessor);
        }
    }

    public static IDictionary<string, StringValues> ReadHeaders(object http) => (IDictionary<string, StringValues>)Get(http, Headers)!;

    public static IServiceProvider? ReadServices(object http) => (IServiceProvider?)Get(http, Services);

    public static ClaimsPrincipal ReadUser(object http) => (ClaimsPrincipal)Get(http, User)!;

    public static CallerIdentity ReadCaller(object http)
    {
        var features = (IEnumerable<KeyValuePair<Type, object>>)Get(http, Features)!;
        var ticket = Get(features.FirstOrDefault(static f => f.Key == Ticket[0]?.DeclaringType).Value, Ticket);
        return new CallerIdentity(ReadUser(http), [(string?)Get(ticket, Scheme)], (DateTimeOffset?)Get(ticket, Expires));
    }

    private static PropertyInfo? Find(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] Type? type, string name) =>
        type?.GetProperty(name);

    private static object? Get(object? value, params ReadOnlySpan<PropertyInfo?> path) =>
        value is null || path.IsEmpty
            ? value
            : Get(path[0]!.GetValue(value, BindingFlags.DoNotWrapExceptions, null, null, null), path[1..]);
}
