using Microsoft.Extensions.Options;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>What one call of AddJwtBearer says about the tokens of its server.</summary>
/// <param name="Server">The server's name; null for the process's own.</param>
/// <param name="Scheme">The application's authentication scheme that validates them, if it's named.</param>
/// <param name="Change">Sets the options, if code does.</param>
internal sealed record ServerTokens(string? Server, string? Scheme, Action<RpcJwtBearerOptions>? Change) : IConfigureOptions<RpcJwtBearerOptions>
{
    public void Configure(RpcJwtBearerOptions options) => Change?.Invoke(options);
}
