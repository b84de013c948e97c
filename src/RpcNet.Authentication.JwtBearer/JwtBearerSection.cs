using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;
using RpcNet.Hosting;
using RpcNet.Input;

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

        options.Authority = ReadText(section, "Authority") ?? options.Authority;
        options.MetadataAddress = ReadText(section, "MetadataAddress") ?? options.MetadataAddress;
        options.RequireHttpsMetadata = Read(section, "RequireHttpsMetadata", options.RequireHttpsMetadata);
        options.MapInboundClaims = Read(section, "MapInboundClaims", options.MapInboundClaims);
        options.BackchannelTimeout = Read(section, "BackchannelTimeout", options.BackchannelTimeout);
        options.RefreshInterval = Read(section, "RefreshInterval", options.RefreshInterval);

        var parameters = options.TokenValidationParameters;
        parameters.ValidateAudience = Read(section, "ValidateAudience", parameters.ValidateAudience);
        parameters.ValidAudience = ReadText(section, "ValidAudience") ?? parameters.ValidAudience;
        parameters.ValidAudiences = ReadList(section, "ValidAudiences");
        parameters.ValidateIssuer = Read(section, "ValidateIssuer", parameters.ValidateIssuer);
        parameters.ValidIssuer = ReadText(section, "ValidIssuer") ?? parameters.ValidIssuer;
        parameters.ValidIssuers = ReadList(section, "ValidIssuers");
        parameters.ValidateIssuerSigningKey = true;
        parameters.IssuerSigningKeys = new ConfiguredKeys(section.GetSection("SigningKeys"), parameters);
    }

    private static string? ReadText(IConfiguration section, string name) => TypedText.Clean(section[name] ?? "") is { Length: > 0 } text ? text : null;

    private static List<string> ReadList(IConfiguration section, string name) =>
        [.. section.GetSection(name).GetChildren().Select(static c => TypedText.Clean(c.Value ?? "")).Where(static v => v.Length > 0)];

    private static bool Read(IConfiguration section, string name, bool current) => Read(section, name, current, ChoiceText.ReadBoolean);

    private static TimeSpan Read(IConfiguration section, string name, TimeSpan current) => Read(section, name, current, static text => DurationText.Read(text));

    private static T Read<T>(IConfiguration section, string name, T current, Func<string, Reading<T>> read)
    {
        var value = ReadText(section, name) is { } text ? read(text) : new(current);
        return value.IsValid ? value.Value : throw new RpcNetStartupException($"{Path}:{name}: {value.Problem}.");
    }
}
