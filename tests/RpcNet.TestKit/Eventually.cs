using System.Runtime.CompilerServices;

namespace RpcNet.TestKit;

/// <summary>Waits for what other threads or processes bring about, and fails the test at a generous limit.</summary>
public static class Eventually
{
    /// <summary>The patience of the running test. Only a module initializer may set it, for the whole test project.</summary>
    public static Patience Patience
    {
        get
        {
            var testClass = TestContext.Current.TestClass?.TestClassName ?? "";
            var ofFolder = PatienceByNamespace.FirstOrDefault(pair => testClass.StartsWith($"{pair.Key}.", StringComparison.Ordinal));
            return ofFolder.Value ?? field;
        }

        set;
    } = new();

    /// <summary>For folders whose tests need another patience than their project. Only a module initializer may add one.</summary>
    public static Dictionary<string, Patience> PatienceByNamespace { get; } = [];

    public static TimeSpan Limit => Patience.Limit;

    /// <summary>Waits for a condition that nothing announces.</summary>
    public static Task True(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string what = "") =>
        True(() => Task.FromResult(condition()), () => what);

    /// <summary>Waits within a limit that the whole test shares.</summary>
    public static Task True(
        Func<bool> condition,
        CancellationToken limit,
        [CallerArgumentExpression(nameof(condition))] string what = "") =>
        True(condition, limit, () => what);

    public static Task True(Func<bool> condition, CancellationToken limit, Func<string> describe, TimeSpan? interval = null) =>
        PollAsync(() => Task.FromResult(condition()), _ => limit.IsCancellationRequested, describe, interval);

    /// <param name="describe">Makes the message, and runs only if the wait fails.</param>
    public static Task True(Func<Task<bool>> condition, Func<string> describe) =>
        PollAsync(condition, static elapsed => elapsed >= Limit, describe);

    /// <summary>Waits until <paramref name="findMissing"/> returns null, and returns how long that took.</summary>
    public static Task<TimeSpan> NothingMissing(Func<Task<string?>> findMissing, TimeSpan limit)
    {
        string? missing = null;
        return PollAsync(CheckAsync, elapsed => elapsed >= limit, () => missing!);

        async Task<bool> CheckAsync()
        {
            missing = await findMissing();
            return missing is null;
        }
    }

    public static Task<T> Soon<T>(ValueTask<T> task) => Soon(task.AsTask());

    public static Task Soon(ValueTask task) => Soon(task.AsTask());

    public static Task<T> Soon<T>(Task<T> task) => task.WaitAsync(Limit, Patience.Clock);

    public static Task Soon(Task task) => task.WaitAsync(Limit, Patience.Clock);

    public static async Task<List<T>> All<T>(IAsyncEnumerable<T> items)
    {
        var list = new List<T>();
        using var limit = new CancellationTokenSource(Limit, Patience.Clock);
        await foreach (var item in items.WithCancellation(limit.Token))
        {
            list.Add(item);
        }

        return list;
    }

    private static async Task<TimeSpan> PollAsync(
        Func<Task<bool>> condition, Func<TimeSpan, bool> isTooLate, Func<string> describe, TimeSpan? interval = null)
    {
        var started = Patience.Clock.GetTimestamp();
        while (!await condition())
        {
            var elapsed = Patience.Clock.GetElapsedTime(started);
            if (isTooLate(elapsed) || TestContext.Current.CancellationToken.IsCancellationRequested)
            {
                Assert.Fail($"Still waiting after {elapsed.TotalSeconds:f0} s: {describe()}");
            }

            await Task.Delay(interval ?? Patience.Interval);
        }

        return Patience.Clock.GetElapsedTime(started);
    }
}
