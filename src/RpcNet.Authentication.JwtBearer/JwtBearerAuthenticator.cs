using System.Security.Claims;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Hosting;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Authenticates callers by the token in a call's metadata.</summary>
internal sealed class JwtBearerAuthenticator(ITokenValidator validator) : IRpcAuthenticator
{
    public const string Scheme = "Bearer";

    private const string Prefix = $"{Scheme} ";

    /// <summary>The result for a valid token. It expires when new calls with the token would be refused.</summary>
    public static RpcAuthenticationResult Accept(ClaimsPrincipal user, DateTimeOffset? validTo, TokenValidationParameters parameters) =>
        RpcAuthenticationResult.Success(user) with
        {
            Scheme = Scheme,
            Expires = (parameters.ValidateLifetime || parameters.LifetimeValidator is not null) && DateTimeOffset.MaxValue - validTo > parameters.ClockSkew
                ? validTo + parameters.ClockSkew
                : null,
        };

    public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context)
    {
        var values = context.RequestMetadata.Where(static e => e.Key.Equals("authorization", StringComparison.OrdinalIgnoreCase)).Select(static e => $"{e.Value}").ToList();
        return !values.Exists(static v => v.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)) ? default
            : values is [var value] ? validator.ValidateAsync(value[Prefix.Length..].Trim(), context)
            : new(RpcAuthenticationResult.Fail("The call has several \"authorization\" values."));
    }
}
