using System.Security.Claims;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Hosting;
using RpcNet.Hosting.Authorization;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Authenticates callers by the token in a call's metadata.</summary>
/// <param name="validators">The validators of all servers.</param>
/// <param name="server">The server whose calls it authenticates; null for the process's own.</param>
internal sealed class JwtBearerAuthenticator(TokenValidators validators, string? server = null) : ISchemeAuthenticator
{
    public const string Scheme = "Bearer";

    private const string Prefix = $"{Scheme} ";

    private readonly ITokenValidator? _default = validators.CreateDefault(server);

    /// <summary>The result for a valid token. It expires when new calls with the token would be refused.</summary>
    public static RpcAuthenticationResult Accept(ClaimsPrincipal user, DateTimeOffset? validTo, TokenValidationParameters? parameters) =>
        RpcAuthenticationResult.Success(user) with
        {
            Expires = parameters is null ? validTo
                : (parameters.ValidateLifetime || parameters.LifetimeValidator is not null) && DateTimeOffset.MaxValue - validTo > parameters.ClockSkew
                    ? validTo + parameters.ClockSkew
                    : null,
        };

    public ISchemeAuthenticator ForServer(string? name) => name == server ? this : new JwtBearerAuthenticator(validators, name);

    public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context) => AuthenticateAsync(context, []);

    public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context, IReadOnlyList<string> schemes)
    {
        var values = context.RequestMetadata.Where(static e => e.Key.Equals("authorization", StringComparison.OrdinalIgnoreCase)).Select(static e => $"{e.Value}").ToList();
        return !values.Exists(static v => v.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)) ? default
            : values is [var value] ? ValidateAsync(value[Prefix.Length..].Trim(), context, schemes)
            : new(RpcAuthenticationResult.Fail("The call has several \"authorization\" values."));
    }

    private async ValueTask<RpcAuthenticationResult> ValidateAsync(string token, RpcCallContext context, IReadOnlyList<string> schemes)
    {
        string? failure = null;
        foreach (var validator in schemes.Select(s => s == _default?.Scheme ? _default : validators.Find(s)).Append(_default).OfType<ITokenValidator>().Distinct())
        {
            var result = await validator.ValidateAsync(token, context).ConfigureAwait(false);
            if (result.User is not null)
            {
                return result with { Scheme = validator.Scheme };
            }

            failure ??= result.Failure;
        }

        return RpcAuthenticationResult.Fail(
            failure ?? "The application has several schemes for tokens and no default. Name one in AuthenticationSchemes, or in RpcNet's AddJwtBearer.");
    }
}
