using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace RpcNet.AspNetCore.Access;

/// <summary>
/// Lets only browsers in that were opened with a printed address. Other users of the machine, websites and the far end of a tunnel
/// reach the port too, but don't know that address.
/// </summary>
/// <param name="refusal">Tells other browsers where the address is printed.</param>
/// <param name="onUsed">Gets the next token when one was used.</param>
internal sealed class BrowserGate(string refusal, Action<string> onUsed)
{
    private const string Parameter = "token";

    private readonly Lock _gate = new();
    private readonly string _secret = CreateToken();

    /// <summary>Admits one browser.</summary>
    public string Token { get; private set; } = CreateToken();

    /// <summary>Continues with a request, or answers it.</summary>
    public async Task HandleAsync(HttpContext context, RequestDelegate next)
    {
        // Cookies belong to a host and not to a port, and there can be several dashboards.
        var cookie = $"rpcnet-{context.Connection.LocalPort}";
        var (request, response) = (context.Request, context.Response);
        var isKnown = IsEqual(request.Cookies[cookie], _secret);
        if (!isKnown && TryUse(request.Query[Parameter]))
        {
            // Without a path, the cookie belongs to the folder of the address as the browser sees it, whatever a proxy has removed.
            var options = new CookieOptions { HttpOnly = true, SameSite = SameSiteMode.Strict, Path = null, IsEssential = true };
            response.Cookies.Append(cookie, _secret, options);
            isKnown = true;
        }

        if (isKnown && request.Query.ContainsKey(Parameter))
        {
            // The token leaves the address bar and the history.
            response.Headers.CacheControl = "no-store";
            var path = request.PathBase.Add(request.Path).ToUriComponent();
            response.Redirect($"./{path[(path.LastIndexOf('/') + 1)..]}");
        }
        else if (isKnown)
        {
            await next(context).ConfigureAwait(false);
        }
        else
        {
            await DashboardAccess.RefuseAsync(context, refusal).ConfigureAwait(false);
        }
    }

    private bool TryUse(string? token)
    {
        lock (_gate)
        {
            if (!IsEqual(token, Token))
            {
                return false;
            }

            Token = CreateToken();
        }

        onUsed(Token);
        return true;
    }

    private static string CreateToken() => RandomNumberGenerator.GetHexString(32, lowercase: true);

    private static bool IsEqual(string? given, string expected) =>
        given is not null && CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(given), Encoding.UTF8.GetBytes(expected));
}
