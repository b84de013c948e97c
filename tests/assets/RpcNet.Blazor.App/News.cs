namespace BlazorApp;

/// <summary>An event that all users share. Its handlers run in the flow of the user who raises it.</summary>
public sealed class News
{
    private int _round;

    public event Func<int, Task>? Raised;

    public Task RaiseAsync()
    {
        var round = Interlocked.Increment(ref _round);
        return Task.WhenAll(Raised?.GetInvocationList().Select(handler => ((Func<int, Task>)handler)(round)) ?? []);
    }
}
