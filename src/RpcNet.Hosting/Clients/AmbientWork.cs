using System.Security.Claims;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Clients;

/// <summary>Finds the work that a flow of execution belongs to: an <see cref="IncomingCall"/> or an HttpContext. Thread-safe.</summary>
/// <remarks>Both kinds of object are reused, so keep the flow and ask again instead of keeping the object.</remarks>
internal sealed class AmbientWork(IServiceProvider services)
{
    private readonly WebRequests _web = new(services);

    /// <summary>The work of the current flow; null once that has ended.</summary>
    public object? Current => RpcContextAccessor.Current is { } context ? (context as ServerCallContext)?.RunningCall : _web.Current;

    /// <summary>Returns the services of the work's scope.</summary>
    public static IServiceProvider? ServicesOf(object work) =>
        work is IncomingCall call ? call.Scope?.Services : WebRequests.ReadServices(work);

    public static ClaimsPrincipal? UserOf(object work) => work is IncomingCall call ? call.User : WebRequests.ReadUser(work);

    /// <summary>Whether both are the same object, or the same authenticated user by their ids and names.</summary>
    public static bool IsSameUser(ClaimsPrincipal one, ClaimsPrincipal? other) => one == other
        || (one.Identity is { IsAuthenticated: true } && other is not null && KeyOf(one) is not (null, null, null) and var key
            && key == KeyOf(other));

    /// <summary>Returns the work of another flow; null once that has ended.</summary>
    public object? In(ExecutionContext flow)
    {
        object? work = null;
        ExecutionContext.Run(flow, _ => work = Current, state: null);
        return work;
    }

    private static (string?, string?, string?) KeyOf(ClaimsPrincipal user) =>
        (user.FindFirst(ClaimTypes.NameIdentifier)?.Value, user.FindFirst("sub")?.Value, user.Identity?.Name);
}
