using System.Reflection;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Hosting;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Lets a scheme of the web application decide, with all its options and events.</summary>
/// <remarks>
/// The package doesn't depend on ASP.NET Core, so this class must load without it. Its types appear only in the bodies of methods that run when
/// the handler exists: not in fields, signatures or async methods.
/// </remarks>
internal sealed class WebTokenValidator(string scheme, WebSchemes schemes) : ITokenValidator
{
    private const string Package = "Microsoft.AspNetCore.Authentication.JwtBearer";

    private static readonly PropertyInfo? OptionsProperty = Type.GetType($"{Package}.JwtBearerHandler, {Package}")?.GetProperty("Options");
    private static readonly PropertyInfo? ParametersProperty = Type.GetType($"{Package}.JwtBearerOptions, {Package}")?.GetProperty("TokenValidationParameters");

    /// <summary>ASP.NET Core's handler of tokens; null if the application doesn't have its package.</summary>
    public static Type? HandlerType => OptionsProperty?.DeclaringType;

    public string Scheme => scheme;

    public async ValueTask<RpcAuthenticationResult> ValidateAsync(string token, RpcCallContext context)
    {
        var (request, next, forwards) = (CreateRequest(context), scheme, 0);
        Task creating;

        // A handler would forward through IAuthenticationService, which transforms the claims. The server does that for every kind of caller.
        do
        {
            await (creating = CreateHandler(request, next)).ConfigureAwait(false);
            next = FindForward(creating, request, next);
        }
        while (next is not null && schemes.Names.Contains(next) && ++forwards < schemes.Names.Count);

        var authenticating = Authenticate(creating, out var parameters);
        await authenticating.ConfigureAwait(false);
        return ReadResult(authenticating, parameters);
    }

#pragma warning disable CA1859 // These objects, and the results of these tasks, are types of ASP.NET Core.
    private static object CreateRequest(RpcCallContext call)
    {
        var http = new DefaultHttpContext { RequestServices = call.Services!, RequestAborted = call.CancellationToken };
        http.Connection.RemoteIpAddress = call.RemoteEndPoint?.Address;
        http.Connection.ClientCertificate = call.PeerCertificate;
        http.Request.Method = HttpMethods.Post;
        http.Request.IsHttps = true;
        http.Request.Path = new PathString($"/{call.Method.FullName}");
        foreach (var (key, value) in call.RequestMetadata)
        {
            http.Request.Headers.Append(key, value.ToString());
        }

        return http;
    }

    private static Task CreateHandler(object request, string name)
    {
        var http = (HttpContext)request;
        return http.RequestServices.GetRequiredService<IAuthenticationHandlerProvider>().GetHandlerAsync(http, name);
    }

    /// <summary>Returns the scheme to which a handler leaves the request; null if it decides itself.</summary>
    private static string? FindForward(Task created, object request, string name)
    {
        var handler = ((Task<IAuthenticationHandler>)created).Result;
        var options = handler is PolicySchemeHandler policy ? policy.Options : (AuthenticationSchemeOptions)OptionsProperty!.GetValue(handler)!;
        var target = options.ForwardAuthenticate ?? options.ForwardDefaultSelector?.Invoke((HttpContext)request) ?? options.ForwardDefault;
        return target == name ? null : target;
    }

    private static Task Authenticate(Task created, out TokenValidationParameters? parameters)
    {
        var handler = ((Task<IAuthenticationHandler>)created).Result;
        parameters = handler is PolicySchemeHandler ? null : (TokenValidationParameters)ParametersProperty!.GetValue(OptionsProperty!.GetValue(handler))!;
        return handler.AuthenticateAsync();
    }
#pragma warning restore CA1859

    private static RpcAuthenticationResult ReadResult(Task authenticated, TokenValidationParameters? parameters)
    {
        var result = ((Task<AuthenticateResult>)authenticated).Result;
        return result.Succeeded
            ? JwtBearerAuthenticator.Accept(NameScheme(result.Principal, result.Ticket.AuthenticationScheme), result.Properties?.ExpiresUtc, parameters)
            : RpcAuthenticationResult.Fail($"The token is invalid: {result.Failure?.Message ?? "ASP.NET Core's handler has no result for it."}");
    }

    /// <summary>Services tell tokens from certificates by the authentication type, which ASP.NET Core leaves at the library's default.</summary>
    private static ClaimsPrincipal NameScheme(ClaimsPrincipal user, string name) => user.GetType() != typeof(ClaimsPrincipal) ? user : new(user.Identities.Select(
        i => i.AuthenticationType != TokenValidationParameters.DefaultAuthenticationType ? i
            : new CaseSensitiveClaimsIdentity(i.Claims, name, i.NameClaimType, i.RoleClaimType) { Actor = i.Actor, BootstrapContext = i.BootstrapContext }));
}
