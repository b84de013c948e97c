namespace RpcNet;

/// <summary>Runs code without any ambient state. RpcNet builds its own hosts this way.</summary>
/// <remarks>
/// WebApplicationFactory and tools such as dotnet-ef take any host for the application's if it's built with the ambient
/// state of the program's entry point.
/// </remarks>
internal static class EmptyFlow
{
    public static T Run<T>(Func<T> code)
    {
        // .NET doesn't expose its empty context, but a thread that inherits nothing starts with it.
        ExecutionContext? empty = null;
        var thread = new Thread(() => empty = ExecutionContext.Capture()) { IsBackground = true };
        thread.UnsafeStart();
        thread.Join();

        T result = default!;
        ExecutionContext.Run(empty!, _ => result = code(), state: null);
        return result;
    }
}
