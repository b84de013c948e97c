using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Clients;

/// <summary>
/// Whom a scope belongs to, as stated by what has created it: a call, a request, a hub or a Blazor circuit. Any other scope belongs
/// to nobody. A scoped service; thread-safe.
/// </summary>
/// <remarks>design/decisions/0055-a-call-has-the-context-of-its-scope.md has the reasons.</remarks>
internal sealed class ScopeOwner(IServiceProvider scope, AmbientWork ambient)
{
    private readonly Lazy<Func<ClaimsPrincipal?>?> _circuit = new(() => BlazorCircuits.Find(scope), LazyThreadSafetyMode.PublicationOnly);

    /// <summary>The flow of the scope's call or request; null for other scopes.</summary>
    private volatile ExecutionContext? _flow;
    private volatile ClaimsPrincipal? _userOfHub;

    /// <summary>Whether a call, a request or a hub has claimed the scope. It may have ended since.</summary>
    public bool IsClaimed => _flow is not null || _userOfHub is not null;

    /// <summary>Gives a scope to the call or request that starts in the current flow.</summary>
    public static void Claim(IServiceProvider? scope)
    {
        if (scope?.GetService<ScopeOwner>() is { _flow: null } owner)
        {
            owner._flow = ExecutionContext.Capture();
        }
    }

    public static void ClaimForHub(IServiceProvider scope, ClaimsPrincipal? user) =>
        scope.GetService<ScopeOwner>()?._userOfHub = user ?? new ClaimsPrincipal();

    /// <summary>Returns the scope's call or request; null if it has none, or that has ended.</summary>
    public object? FindWork()
    {
        // Middleware can give a request another scope, and a call through the HTTP door borrows that of its request.
        if (ambient.Current is { } current && HasThisScope(current))
        {
            _flow ??= ExecutionContext.Capture();
            return current;
        }

        return _flow is { } flow ? ambient.In(flow) : null;
    }

    /// <summary>Returns the user of the scope's hub or circuit; null for other scopes.</summary>
    public ClaimsPrincipal? FindConnectedUser() => IsClaimed ? _userOfHub : _circuit.Value?.Invoke();

    private bool HasThisScope(object work)
    {
        try
        {
            // Other containers than Microsoft's can have several providers for one scope.
            return AmbientWork.ServicesOf(work) is { } services && (services == scope || services.GetService<ScopeOwner>() == this);
        }
        catch (ObjectDisposedException)
        {
            // A stranger's work that is ending doesn't change whose scope this is.
            return false;
        }
    }
}
