using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Hosting;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>Decides what validates the tokens of a server: a scheme of the web application, or RpcNet with its own options.</summary>
internal sealed class TokenValidators(IServiceProvider services)
{
    private const string Bearer = JwtBearerAuthenticator.Scheme;

    private readonly WebSchemes _web = WebSchemes.Read(services);

    /// <summary>Returns the application's scheme of this name; null if it has none that validates tokens.</summary>
    public ITokenValidator? Find(string? scheme) => scheme is not null && _web.Names.Contains(scheme) ? new WebTokenValidator(scheme, _web) : null;

    /// <summary>Creates the validator for methods that name no scheme; null if the application has several schemes and no default.</summary>
    /// <exception cref="RpcNetStartupException">The scheme doesn't exist or is ambiguous, or the options would bypass it or accept no token.</exception>
    public ITokenValidator? CreateDefault(string? server)
    {
        var setups = FindSetups(server);
        var afterwards = services.GetServices<IPostConfigureOptions<RpcJwtBearerOptions>>().ToList();
        var setsOptions = afterwards.Count > 0 || setups.Exists(static s => s is not (JwtBearerSection or ServerTokens { Change: null }));
        if (setsOptions && _web.Names.Count > 0)
        {
            var scheme = _web.Default ?? _web.Names.First();
            throw new RpcNetStartupException(
                $"The options of RpcNet's AddJwtBearer would bypass the application's authentication scheme '{scheme}' and its events, such as a "
                + $"check for revoked tokens. Move the options to a scheme, and pass only its name: AddRpcNet().AddJwtBearer(\"{scheme}\").");
        }

        if (setups.OfType<ServerTokens>().LastOrDefault() is { Scheme: { } named })
        {
            return Find(named) ?? throw new RpcNetStartupException(
                $"AddJwtBearer(\"{named}\"): the application has no such scheme for tokens. Add it with AddAuthentication().AddJwtBearer(\"{named}\").");
        }

        if (_web.Names.Count == 0)
        {
            var validations = services.GetServices<IValidateOptions<RpcJwtBearerOptions>>();
            return new OptionsTokenValidator(new OptionsFactory<RpcJwtBearerOptions>(setups, afterwards, validations).Create(Options.DefaultName));
        }

        return Find(ChooseScheme());
    }

    /// <summary>Calls use the application's default scheme, as its endpoints do. Without a default, they use "Bearer".</summary>
    private string? ChooseScheme()
    {
        var chosen = _web.Default ?? (_web.Names.Contains(Bearer) ? Bearer : null);
        var hasBearer = _web.Names.Contains(Bearer) || services.GetService<IConfiguration>()?.GetSection(JwtBearerSection.Path).Exists() == true;
        if (hasBearer && chosen != Bearer)
        {
            // Either could be meant, and the wrong one would admit users who aren't meant to call.
            var other = chosen ?? _web.Names.First();
            throw new RpcNetStartupException(
                $"The application has settings for the authentication schemes '{other}' and '{Bearer}', so RpcNet can't tell whose tokens may call. "
                + $"Name the scheme: AddRpcNet().AddJwtBearer(\"{other}\").");
        }

        return chosen;
    }

    /// <summary>A server that has its own options doesn't get those of other servers. One that has none shares them, the process's own first.</summary>
    private List<IConfigureOptions<RpcJwtBearerOptions>> FindSetups(string? server)
    {
        var all = services.GetServices<IConfigureOptions<RpcJwtBearerOptions>>().ToList();
        var calls = all.OfType<ServerTokens>().ToList();
        var source = calls.Find(c => c.Server == server) ?? calls.Find(static c => c.Server is null) ?? calls.LastOrDefault();
        return all.FindAll(s => s is not ServerTokens call || call.Server == source!.Server);
    }
}
