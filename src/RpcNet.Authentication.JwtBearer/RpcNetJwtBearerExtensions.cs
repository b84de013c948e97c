using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using RpcNet.Authentication.JwtBearer;
using RpcNet.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets callers identify themselves with bearer tokens.</summary>
public static class RpcNetJwtBearerExtensions
{
    /// <summary>
    /// Accepts JSON Web Tokens in the metadata "authorization", on all servers of the process. Calls without a token are still known by their
    /// certificate.
    /// </summary>
    /// <remarks>
    /// If the application has ASP.NET Core's JwtBearer handler for the scheme "Bearer", that handler validates the tokens, unless code sets
    /// <see cref="RpcJwtBearerOptions"/>.
    /// </remarks>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="configure">Sets the options, after the configuration section <c>Authentication:Schemes:Bearer</c>.</param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddJwtBearer(this IRpcNetBuilder builder, Action<RpcJwtBearerOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigureOptions<RpcJwtBearerOptions>, JwtBearerSection>());
        if (configure is not null)
        {
            builder.Services.Configure(configure);
        }

        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IRpcAuthenticator, JwtBearerAuthenticator>(
            static p => new JwtBearerAuthenticator(CreateValidator(p))));
        return builder;
    }

    private static ITokenValidator CreateValidator(IServiceProvider services)
    {
        var isSetInCode = services.GetServices<IConfigureOptions<RpcJwtBearerOptions>>().Any(static c => c is not JwtBearerSection)
            || services.GetServices<IPostConfigureOptions<RpcJwtBearerOptions>>().Any();
        return !isSetInCode && WebTokenValidator.IsAvailable(services)
            ? new WebTokenValidator()
            : new OptionsTokenValidator(services.GetRequiredService<IOptions<RpcJwtBearerOptions>>().Value);
    }
}
