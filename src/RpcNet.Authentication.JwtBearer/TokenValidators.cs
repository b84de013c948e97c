using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Hosting;
using RpcNet.Hosting.Authorization;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Decides what validates the tokens of a server: a scheme of the web application, or RpcNet with its own options.</summary>
internal sealed class TokenValidators(IServiceProvider services)
{
    private const string Bearer = JwtBearerAuthenticator.Scheme;

    private readonly WebSchemes _web = WebSchemes.Read(services);

    /// <summary>Returns the application's scheme of this name; null if it has none that validates tokens.</summary>
    public ITokenValidator? Find(string? scheme) => scheme is not null && _web.Names.Contains(scheme) ? new WebTokenValidator(scheme, _web) : null;

    /// <summary>Creates the validator for methods that name no scheme; null if the application has several schemes and no default.</summary>
    /// <exception cref="RpcNetStartupException">The scheme doesn't exist, or the options accept no token.</exception>
    public ITokenValidator? CreateDefault(string? server)
    {
        var setups = FindSetups(server);
        var afterwards = services.GetServices<IPostConfigureOptions<RpcJwtBearerOptions>>().ToList();
        if (setups.OfType<ServerTokens>().LastOrDefault() is { Scheme: { } named })
        {
            return Find(named) ?? throw new RpcNetStartupException(
                $"AddJwtBearer(\"{named}\"): the application has no such scheme for tokens. Add it with AddAuthentication().AddJwtBearer(\"{named}\").");
        }

        if (afterwards.Count > 0 || setups.Exists(static s => s is not (JwtBearerSection or ServerTokens { Change: null })))
        {
            return Use(CreateOwn(), "the options that code sets for RpcNet", unused: _web.Names.Contains(Bearer) ? Bearer : _web.Default);
        }

        // "Bearer" comes before the default scheme, whose tokens may be meant for the application's pages only.
        return Find(Bearer) is { } bearer ? Use(bearer, $"the scheme '{Bearer}'", unused: _web.Default == Bearer ? null : _web.Default)
            : _web.Names.Count == 0 || services.GetService<IConfiguration>()?.GetSection(JwtBearerSection.Path).Exists() == true
                ? Use(CreateOwn(), $"the section {JwtBearerSection.Path}", unused: _web.Default)
            : Find(_web.Default);

        OptionsTokenValidator CreateOwn() =>
            new(new OptionsFactory<RpcJwtBearerOptions>(setups, afterwards, services.GetServices<IValidateOptions<RpcJwtBearerOptions>>()).Create(Options.DefaultName));
    }

    /// <summary>A server that has its own options doesn't get those of other servers. One that has none shares them, the process's own first.</summary>
    private List<IConfigureOptions<RpcJwtBearerOptions>> FindSetups(string? server)
    {
        var all = services.GetServices<IConfigureOptions<RpcJwtBearerOptions>>().ToList();
        var calls = all.OfType<ServerTokens>().ToList();
        var source = calls.Find(c => c.Server == server) ?? calls.Find(static c => c.Server is null) ?? calls.LastOrDefault();
        return all.FindAll(s => s is not ServerTokens call || call.Server == source!.Server);
    }

    private ITokenValidator Use(ITokenValidator validator, string description, string? unused)
    {
        if (unused is not null)
        {
            services.GetRequiredService<AuthorizationAudit>().SchemeUnused(unused, description);
        }

        return validator;
    }
}
