using Microsoft.IdentityModel.Tokens;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Which bearer tokens a server accepts.</summary>
/// <remarks>
/// The configuration section <c>Authentication:Schemes:Bearer</c> sets them as it does for ASP.NET Core. The tool <c>dotnet user-jwts</c> writes
/// this section.
/// </remarks>
public sealed class RpcJwtBearerOptions
{
    /// <summary>
    /// The address of the OpenID Connect provider that issues the tokens, such as "https://login.example". Its issuer and its keys are read from
    /// there and refreshed. Default null: <see cref="TokenValidationParameters"/> has both.
    /// </summary>
    public string? Authority { get; set; }

    /// <summary>The address of the provider's discovery document. Default null: "/.well-known/openid-configuration" below <see cref="Authority"/>.</summary>
    public string? MetadataAddress { get; set; }

    /// <summary>Whether claims such as "sub" and "role" get the types of <see cref="System.Security.Claims.ClaimTypes"/>. Default true.</summary>
    public bool MapInboundClaims { get; set; } = true;

    /// <summary>Whether the authority's address must begin with "https://". Default true; set it to false only to develop.</summary>
    public bool RequireHttpsMetadata { get; set; } = true;

    /// <summary>Makes the requests to the authority. Set it to use a proxy. Default null: a new handler.</summary>
    public HttpMessageHandler? BackchannelHttpHandler { get; set; }

    /// <summary>
    /// What a token must have. Set at least <see cref="TokenValidationParameters.ValidAudience"/>: without an audience, a token that was issued for
    /// another service would be accepted.
    /// </summary>
    public TokenValidationParameters TokenValidationParameters { get; set; } = new() { AuthenticationType = "Bearer" };

    internal TimeSpan BackchannelTimeout { get; set; } = TimeSpan.FromMinutes(1);

    internal TimeSpan RefreshInterval { get; set; } = BaseConfigurationManager.DefaultRefreshInterval;
}
