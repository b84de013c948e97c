using System.Security.Claims;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Hosting;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Validates tokens with <see cref="RpcJwtBearerOptions"/>, the way ASP.NET Core's handler does with its options.</summary>
internal sealed class OptionsTokenValidator : ITokenValidator
{
    private const int MaxDocumentBytes = 10 << 20;

    private readonly JsonWebTokenHandler _handler;
    private readonly TokenValidationParameters _parameters;

    /// <exception cref="RpcNetStartupException">The options accept no token, or tokens for other services.</exception>
    public OptionsTokenValidator(RpcJwtBearerOptions options)
    {
        _parameters = options.TokenValidationParameters.Clone();
        _parameters.AuthenticationType ??= JwtBearerAuthenticator.Scheme;

        // Clone copies the keys, which may change.
        _parameters.IssuerSigningKeys = options.TokenValidationParameters.IssuerSigningKeys;
        _handler = new JsonWebTokenHandler { MapInboundClaims = options.MapInboundClaims };
        var problems = new List<string>();
        var hasAddress = options.MetadataAddress is { Length: > 0 };
        if ((hasAddress ? options.MetadataAddress : options.Authority) is { Length: > 0 } address)
        {
            if (options.RequireHttpsMetadata && !address.StartsWith("https://", StringComparison.OrdinalIgnoreCase))
            {
                problems.Add($"{JwtBearerSection.Path}:{(hasAddress ? "MetadataAddress" : "Authority")} = '{address}': must begin with \"https://\".");
            }

            var client = new HttpClient(options.BackchannelHttpHandler ?? new HttpClientHandler())
            {
                Timeout = options.BackchannelTimeout,
                MaxResponseContentBufferSize = MaxDocumentBytes,
            };
            _parameters.ConfigurationManager = new ConfigurationManager<OpenIdConnectConfiguration>(
                hasAddress ? address : $"{address.TrimEnd('/')}/.well-known/openid-configuration",
                new OpenIdConnectConfigurationRetriever(),
                new HttpDocumentRetriever(client) { RequireHttps = options.RequireHttpsMetadata })
            {
                RefreshInterval = options.RefreshInterval,
            };
        }

        if (!HasKeys(_parameters) && _parameters.ConfigurationManager is null)
        {
            problems.Add(
                $"{JwtBearerSection.Path}:Authority = '': bearer tokens can't be validated. Set it to the address of the OpenID Connect provider, or set SigningKeys "
                + "and ValidIssuer.");
        }

        if (_parameters is { ValidateAudience: true, ValidAudience: null, AudienceValidator: null } && _parameters.ValidAudiences?.Any() != true)
        {
            problems.Add($"{JwtBearerSection.Path}:ValidAudience = '': must be set to the name that tokens for this service have as their audience (\"aud\").");
        }

        if (problems.Count > 0)
        {
            throw new RpcNetStartupException(problems);
        }
    }

    public string Scheme => JwtBearerAuthenticator.Scheme;

    public async ValueTask<RpcAuthenticationResult> ValidateAsync(string token, RpcCallContext context)
    {
        string? outage = null;
        try
        {
            // Validation would only say that there are no keys.
            _ = _parameters.ConfigurationManager is { } provider ? await provider.GetBaseConfigurationAsync(context.CancellationToken).ConfigureAwait(false) : null;
        }
        catch (InvalidOperationException e)
        {
            outage = $"The keys of the tokens' issuer can't be read: {(e.InnerException ?? e).Message}";
            if (!HasKeys(_parameters))
            {
                return RpcAuthenticationResult.Fail(outage);
            }
        }

        var result = await _handler.ValidateTokenAsync(token, _parameters).ConfigureAwait(false);
        if (!result.IsValid)
        {
            return RpcAuthenticationResult.Fail(outage ?? $"The token is invalid: {result.Exception.Message}");
        }

        var validTo = result.SecurityToken.ValidTo;
        return JwtBearerAuthenticator.Accept(
            new ClaimsPrincipal(result.ClaimsIdentity), validTo == DateTime.MinValue ? null : new DateTimeOffset(validTo.Ticks, TimeSpan.Zero), _parameters);
    }

    private static bool HasKeys(TokenValidationParameters parameters) =>
        parameters.IssuerSigningKey is not null
        || parameters.IssuerSigningKeys?.Any() == true
        || parameters.IssuerSigningKeyResolver is not null
        || parameters.IssuerSigningKeyResolverUsingConfiguration is not null
        || parameters.SignatureValidator is not null;
}
