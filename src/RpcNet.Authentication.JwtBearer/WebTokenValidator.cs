using System.Reflection;
using System.Runtime.CompilerServices;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Hosting;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Lets the web application's own JwtBearer handler decide, with all its options and events.</summary>
/// <remarks>
/// The package doesn't depend on ASP.NET Core, so this class must load without it. Its types appear only in the bodies of methods that run when
/// the handler exists: not in fields, signatures or async methods.
/// </remarks>
internal sealed class WebTokenValidator : ITokenValidator
{
    private const string Package = "Microsoft.AspNetCore.Authentication.JwtBearer";

    private static readonly PropertyInfo? OptionsProperty = Type.GetType($"{Package}.JwtBearerHandler, {Package}")?.GetProperty("Options");
    private static readonly PropertyInfo? ParametersProperty = Type.GetType($"{Package}.JwtBearerOptions, {Package}")?.GetProperty("TokenValidationParameters");

    /// <summary>Whether the application has that handler for the scheme "Bearer".</summary>
    public static bool IsAvailable(IServiceProvider services) => OptionsProperty is not null && HasScheme(services);

    public async ValueTask<RpcAuthenticationResult> ValidateAsync(string token, RpcCallContext context)
    {
        var creating = CreateHandler(context);
        await creating.ConfigureAwait(false);
        var authenticating = Authenticate(creating, out var parameters);
        await authenticating.ConfigureAwait(false);
        return ReadResult(authenticating, parameters);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static bool HasScheme(IServiceProvider services) =>
        services.GetRequiredService<IOptions<AuthenticationOptions>>().Value.SchemeMap.TryGetValue(JwtBearerAuthenticator.Scheme, out var scheme)
        && OptionsProperty!.DeclaringType!.IsAssignableFrom(scheme.HandlerType);

#pragma warning disable CA1859 // The results of these tasks are types of ASP.NET Core.
    private static Task CreateHandler(RpcCallContext call)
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

        // IAuthenticationService would also transform the claims, which the server does for every kind of caller.
        return http.RequestServices.GetRequiredService<IAuthenticationHandlerProvider>().GetHandlerAsync(http, JwtBearerAuthenticator.Scheme);
    }

    private static Task Authenticate(Task created, out TokenValidationParameters parameters)
    {
        var handler = ((Task<IAuthenticationHandler>)created).Result;
        parameters = (TokenValidationParameters)ParametersProperty!.GetValue(OptionsProperty!.GetValue(handler))!;
        return handler.AuthenticateAsync();
    }
#pragma warning restore CA1859

    private static RpcAuthenticationResult ReadResult(Task authenticated, TokenValidationParameters parameters)
    {
        var result = ((Task<AuthenticateResult>)authenticated).Result;
        return result.Succeeded
            ? JwtBearerAuthenticator.Accept(NameScheme(result.Principal), result.Properties?.ExpiresUtc, parameters)
            : RpcAuthenticationResult.Fail($"The token is invalid: {result.Failure?.Message ?? "ASP.NET Core's handler has no result for it."}");
    }

    /// <summary>Services tell tokens from certificates by the authentication type, which ASP.NET Core leaves at the library's default.</summary>
    private static ClaimsPrincipal NameScheme(ClaimsPrincipal user) => user.GetType() != typeof(ClaimsPrincipal) ? user : new(user.Identities.Select(
        static i => i.AuthenticationType != TokenValidationParameters.DefaultAuthenticationType ? i
            : new CaseSensitiveClaimsIdentity(i.Claims, JwtBearerAuthenticator.Scheme, i.NameClaimType, i.RoleClaimType) { Actor = i.Actor, BootstrapContext = i.BootstrapContext }));
}
