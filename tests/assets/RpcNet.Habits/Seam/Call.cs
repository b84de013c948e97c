namespace RpcNet.Habits.Seam;

/// <summary>An RpcNet filter or a gRPC interceptor.</summary>
internal delegate Task Filter(Call call, Func<Task> next);

/// <summary>What a handler or filter sees of a call.</summary>
internal abstract class Call
{
    public abstract IServiceProvider Services { get; }

    public abstract object? Request { get; set; }

    public abstract object? Response { get; set; }

    public abstract CancellationToken CancellationToken { get; }

    /// <summary>The time until the deadline, or null if the call has none.</summary>
    public abstract TimeSpan? RemainingTime { get; }

    public abstract void AddHeader(string key, string value);

    /// <summary>Returns all values of a request header, or "none".</summary>
    public string Header(string key) => string.Join('+', FindHeaders(key).DefaultIfEmpty("none"));

    public T Get<T>()
        where T : notnull => Services.GetRequiredService<T>();

    protected abstract IEnumerable<string> FindHeaders(string key);
}
