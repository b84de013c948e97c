namespace RpcNet.Hosting.Reload;

/// <summary>
/// Reloads configuration files that change behind a symbolic link, which .NET's watcher doesn't follow. Kubernetes
/// updates a mounted ConfigMap or Secret by replacing the link "..data".
/// </summary>
/// <remarks>It reloads every source that asks for reloads, because keys and permissions are in other sections than RpcNet's too.</remarks>
internal sealed class LinkWatcher
{
    /// <summary>The same as for certificates, which often come from a similar mount.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>.NET waits as long before it reloads a file, so that a writer can finish.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(250);

    private readonly List<ReloadingSource> _sources;
    private readonly Dictionary<ReloadingSource, string> _loaded = [];
    private readonly TimeProvider _time;
    private readonly Action<ReloadingSource> _onFailed;

    /// <param name="sources">The sources to watch.</param>
    /// <param name="loadedAt">About when they read their files. A source with a newer file is reloaded once.</param>
    /// <param name="time">The host's clock.</param>
    /// <param name="onFailed">Called once for each change that can't be loaded.</param>
    public LinkWatcher(
        IEnumerable<ReloadingSource> sources,
        DateTimeOffset loadedAt,
        TimeProvider time,
        Action<ReloadingSource> onFailed)
    {
        _sources = [.. sources.DistinctBy(static source => source.Provider)];
        _time = time;
        _onFailed = onFailed;
        foreach (var source in _sources)
        {
            var contents = LinkedContents.Read(source);

            // A time in the future comes from another clock, and says nothing.
            if (contents.WrittenAt <= loadedAt.UtcDateTime || contents.WrittenAt > TimeProvider.System.GetUtcNow().UtcDateTime)
            {
                _loaded[source] = contents.Hashes;
            }
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        if (_sources.Count == 0)
        {
            return;
        }

        try
        {
            using var timer = new PeriodicTimer(Interval, _time);
            while (await timer.WaitForNextTickAsync(stop).ConfigureAwait(false))
            {
                foreach (var source in _sources)
                {
                    await ReloadIfChangedAsync(source, stop).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The host stops.
        }
    }

    private async Task ReloadIfChangedAsync(ReloadingSource source, CancellationToken stop)
    {
        var hashes = LinkedContents.Read(source).Hashes;
        if (hashes == _loaded.GetValueOrDefault(source))
        {
            return;
        }

        await Task.Delay(SettleTime, _time, stop).ConfigureAwait(false);
        if (hashes != LinkedContents.Read(source).Hashes)
        {
            return;
        }

        _loaded[source] = hashes;
        try
        {
            source.Provider.Load();
        }
        catch (Exception)
        {
            // Loading also runs the application's callbacks. The next change must still be read.
            _onFailed(source);
        }
    }
}
