using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Reads the configuration section that ASP.NET Core has for bearer tokens.</summary>
internal sealed class JwtBearerSection(IConfiguration? configuration = null) : IConfigureOptions<RpcJwtBearerOptions>
{
    public const string Path = "Authentication:Schemes:Bearer";

    public void Configure(RpcJwtBearerOptions options)
    {
        if (configuration?.GetSection(Path) is not { } section || !section.Exists())
        {
            return;
        }

        options.Authority = section.ReadText("Authority") ?? options.Authority;
        options.MetadataAddress = section.ReadText("MetadataAddress") ?? options.MetadataAddress;
        options.RequireHttpsMetadata = section.Read("RequireHttpsMetadata", options.RequireHttpsMetadata);
        options.MapInboundClaims = section.Read("MapInboundClaims", options.MapInboundClaims);
        options.BackchannelTimeout = section.Read("BackchannelTimeout", options.BackchannelTimeout);
        options.RefreshInterval = section.Read("RefreshInterval", options.RefreshInterval);

        var parameters = options.TokenValidationParameters;
        parameters.ValidateAudience = section.Read("ValidateAudience", parameters.ValidateAudience);
        parameters.ValidAudience = section.ReadText("ValidAudience") ?? parameters.ValidAudience;
        parameters.ValidAudiences = section.ReadList("ValidAudiences");
        parameters.ValidateIssuer = section.Read("ValidateIssuer", parameters.ValidateIssuer);
        parameters.ValidIssuer = section.ReadText("ValidIssuer") ?? parameters.ValidIssuer;
        parameters.ValidIssuers = section.ReadList("ValidIssuers");
        parameters.ValidateIssuerSigningKey = true;
        parameters.IssuerSigningKeys = new ConfiguredKeys(section.GetSection("SigningKeys"), parameters);
    }
}
