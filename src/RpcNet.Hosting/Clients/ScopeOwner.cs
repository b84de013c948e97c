using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Hosting.Clients;

/// <summary>
/// Knows whose scope a client was injected in, so that its calls never start with a stranger's ambient state: the user, metadata,
/// deadline and trace, and whatever filters read. A scoped service; thread-safe.
/// </summary>
/// <remarks>docs/decisions/0055-a-call-has-the-context-of-its-scope.md has the reasons.</remarks>
internal sealed class ScopeOwner(IServiceProvider scope, AmbientWork ambient, BlazorPages pages)
{
    private readonly Lazy<Func<ClaimsPrincipal?>?> _circuit = new(() => BlazorCircuits.Find(scope), LazyThreadSafetyMode.PublicationOnly);

    /// <summary>The flow that has first used the scope, until a flow turns up that is certainly the owner's.</summary>
    private volatile ExecutionContext? _flow = ExecutionContext.Capture();

    /// <summary>Notes the current flow for the scope of a call or request that starts, before a stranger can use that scope.</summary>
    public static void Claim(IServiceProvider? scope) => scope?.GetService<ScopeOwner>();

    /// <summary>Returns the flow in which a call must start; null for the current one.</summary>
    public ExecutionContext? FindFlow()
    {
        try
        {
            return ChooseFlow();
        }
        catch (ObjectDisposedException)
        {
            // A request or call has ended while it was read.
            return ambient.HostFlow;
        }
    }

    private ExecutionContext? ChooseFlow()
    {
        var flow = _flow;
        var known = ambient.In(flow);
        var current = ambient.Current;
        if (IsOwner(current))
        {
            if (known != current && !IsOwner(known))
            {
                // A circuit gets a new request when its browser reconnects.
                _flow = ExecutionContext.Capture();
                pages.ForgetCurrent();
            }

            return null;
        }

        if (IsOwner(known))
        {
            return flow;
        }

        // The scope may outlive the work that has first used it, and serve others. So only that work's own calls get its context.
        var isStranger = current is not null && (current != known || ContradictsCircuit(current));
        return isStranger ? ambient.HostFlow : null;
    }

    private bool IsOwner(object? work) => work is not null && (HasThisScope(work) || HasCircuitsUser(work));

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

    /// <summary>A circuit gets the very object that is the user of its connection's request.</summary>
    private bool HasCircuitsUser(object work) => _circuit.Value?.Invoke() is { } user && user == AmbientWork.UserOf(work);

    private bool ContradictsCircuit(object work) =>
        _circuit.Value is { } getUser && !AmbientWork.IsSameUser(getUser(), AmbientWork.UserOf(work));
}
