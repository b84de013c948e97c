using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using RpcNet.Authentication.JwtBearer;
using RpcNet.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Lets callers identify themselves with bearer tokens.</summary>
public static class RpcNetJwtBearerExtensions
{
    /// <summary>
    /// Accepts JSON Web Tokens in the metadata "authorization", on all servers of the process. [Authorize] then asks for a user. Methods
    /// without a rule still admit callers by their certificates.
    /// </summary>
    /// <remarks>
    /// If the application has ASP.NET Core's JwtBearer handler, that handler validates the tokens, with the default scheme or else "Bearer".
    /// The host then doesn't start if code sets <see cref="RpcJwtBearerOptions"/>, or if "Bearer" exists beside another default scheme.
    /// The scheme's events see the call's metadata as headers, and the method as the path. Its handler ignores a configured signing key
    /// without <c>Issuer</c>.
    /// </remarks>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="configure">
    /// Sets the options, after the configuration section <c>Authentication:Schemes:Bearer</c>. They apply to the builder's server, and to servers
    /// that have none of their own.
    /// </param>
    /// <returns>The builder.</returns>
    public static IRpcNetBuilder AddJwtBearer(this IRpcNetBuilder builder, Action<RpcJwtBearerOptions>? configure = null) => Add(builder, scheme: null, configure);

    /// <summary>
    /// Accepts the JSON Web Tokens of one of the web application's authentication schemes, on the builder's server and on servers that have no
    /// options of their own. The host doesn't start if the scheme is missing.
    /// </summary>
    /// <param name="builder">The builder that AddRpcNet returned.</param>
    /// <param name="authenticationScheme">The name of a JwtBearer scheme, or of a policy scheme that forwards to such schemes.</param>
    /// <returns>The builder.</returns>
    [OverloadResolutionPriority(-1)]
    public static IRpcNetBuilder AddJwtBearer(this IRpcNetBuilder builder, string authenticationScheme)
    {
        ArgumentException.ThrowIfNullOrEmpty(authenticationScheme);
        return Add(builder, authenticationScheme, configure: null);
    }

    private static IRpcNetBuilder Add(IRpcNetBuilder builder, string? scheme, Action<RpcJwtBearerOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IConfigureOptions<RpcJwtBearerOptions>, JwtBearerSection>());
        if (scheme is not null || configure is not null)
        {
            builder.Services.AddSingleton<IConfigureOptions<RpcJwtBearerOptions>>(new ServerTokens(builder.Name, scheme, configure));
        }

        builder.Services.TryAddEnumerable(ServiceDescriptor.Singleton<IRpcAuthenticator, JwtBearerAuthenticator>(
            static p => new JwtBearerAuthenticator(new TokenValidators(p))));
        return builder;
    }
}
