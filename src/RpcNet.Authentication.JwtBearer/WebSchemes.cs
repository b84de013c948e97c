using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Authentication;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RpcNet.Authentication.JwtBearer;

/// <summary>The web application's authentication schemes that validate tokens, or that choose one which does.</summary>
/// <param name="Names">Their names.</param>
/// <param name="Default">The application's default scheme if it's among them, or else the only one; null if there's neither.</param>
internal sealed record WebSchemes(IReadOnlySet<string> Names, string? Default)
{
    private static readonly WebSchemes None = new(new HashSet<string>(), Default: null);

    public static WebSchemes Read(IServiceProvider services) => WebTokenValidator.HandlerType is { } handler ? Read(services, handler) : None;

    /// <summary>Loads ASP.NET Core, which a worker may not have.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WebSchemes Read(IServiceProvider services, Type handler)
    {
        var options = services.GetRequiredService<IOptions<AuthenticationOptions>>().Value;
        var (validating, forwarding) = (new List<string>(), new List<string>());
        foreach (var (name, scheme) in options.SchemeMap)
        {
            (handler.IsAssignableFrom(scheme.HandlerType) ? validating : scheme.HandlerType == typeof(PolicySchemeHandler) ? forwarding : null)?.Add(name);
        }

        HashSet<string> names = [.. validating, .. forwarding];
        return validating.Count == 0 ? None
            : (options.DefaultAuthenticateScheme ?? options.DefaultScheme) is { } chosen && names.Contains(chosen) ? new(names, chosen)
            : new(names, validating is [var only] ? only : null);
    }
}
