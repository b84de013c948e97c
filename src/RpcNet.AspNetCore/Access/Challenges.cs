using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.AspNetCore.Access;

/// <summary>Lets the application's authentication schemes say how to sign in. With Basic or Negotiate, clients wait for that.</summary>
internal static class Challenges
{
    /// <summary>Runs the challenges, but takes back a redirect to a login page, which a caller can't follow.</summary>
    /// <param name="http">The request. Its response may have started afterwards.</param>
    /// <param name="schemes">The schemes that the method asks for; none for the application's default.</param>
    public static async Task AddAsync(HttpContext http, IReadOnlyList<string> schemes)
    {
        if (http.RequestServices.GetService<IAuthenticationSchemeProvider>() is not { } known)
        {
            return;
        }

        var headers = http.Response.Headers;
        var cookies = headers.SetCookie;
        var fallback = await known.GetDefaultChallengeSchemeAsync().ConfigureAwait(false);
        foreach (var scheme in schemes.Count > 0 || fallback is null ? schemes : [fallback.Name])
        {
            if (!http.Response.HasStarted && await known.GetSchemeAsync(scheme).ConfigureAwait(false) is not null)
            {
                await http.ChallengeAsync(scheme).ConfigureAwait(false);
            }
        }

        if (!http.Response.HasStarted && headers.Remove("Location"))
        {
            headers.SetCookie = cookies;
        }
    }
}
