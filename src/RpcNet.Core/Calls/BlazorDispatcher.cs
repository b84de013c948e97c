namespace RpcNet;

/// <summary>
/// Blazor runs all components of one page on one dispatcher. Code gets there with the ambient state of whatever has raised an event,
/// which can be another user's request or call.
/// </summary>
internal static class BlazorDispatcher
{
    /// <summary>The dispatcher that runs the current code; null outside of Blazor.</summary>
    public static SynchronizationContext? Current =>
        SynchronizationContext.Current is { } context && IsOfBlazor(context.GetType()) ? context : null;

    /// <summary>The class is internal, so only the name of its assembly is a promise.</summary>
    private static bool IsOfBlazor(Type type) =>
        type.Assembly.FullName?.StartsWith("Microsoft.AspNetCore.Components", StringComparison.Ordinal) == true;
}
