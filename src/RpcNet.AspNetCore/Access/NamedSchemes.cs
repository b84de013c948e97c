using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Server.Internal;

namespace RpcNet.AspNetCore.Access;

/// <summary>Authenticates a request by the schemes that a method names, as ASP.NET Core's authorization middleware does.</summary>
internal static class NamedSchemes
{
    /// <summary>Returns a user with the identities of all schemes that succeed, the last scheme's first; null if none succeeds.</summary>
    public static async ValueTask<CallerIdentity?> AuthenticateAsync(HttpContext http, IReadOnlyList<string> schemes)
    {
        if (schemes.Count == 0 || http.RequestServices.GetService<IAuthenticationSchemeProvider>() is not { } known)
        {
            return null;
        }

        var found = new List<(string Scheme, AuthenticationTicket Ticket)>();
        foreach (var scheme in schemes)
        {
            // A method can also name RpcNet's own schemes, such as "Certificate".
            if (await known.GetSchemeAsync(scheme).ConfigureAwait(false) is not null
                && await http.AuthenticateAsync(scheme).ConfigureAwait(false) is { Ticket: { } ticket })
            {
                found.Insert(0, (scheme, ticket));
            }
        }

        return found.Count == 0 ? null : new CallerIdentity(
            found is [var only] ? only.Ticket.Principal : new ClaimsPrincipal(found.SelectMany(static f => f.Ticket.Principal.Identities)),
            [.. found.Select(static f => f.Scheme)],
            found.Min(static f => f.Ticket.Properties.ExpiresUtc));
    }
}
