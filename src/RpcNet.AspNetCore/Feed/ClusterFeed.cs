using System.Runtime.CompilerServices;
using RpcNet.Hosting.Admin;

namespace RpcNet.AspNetCore.Feed;

/// <summary>Watches the cluster once for all browsers: from the first one that comes to the last one that goes.</summary>
internal sealed class ClusterFeed(IAdminService admin, TimeProvider time)
{
    private readonly Lock _gate = new();
    private ClusterWatch? _watch;
    private int _browsers;

    /// <summary>Returns everything, then what changes, as JSON of <see cref="PageUpdate"/>. Ends if the browser is too slow: it then comes back.</summary>
    public async IAsyncEnumerable<string> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ClusterWatch watch;
        lock (_gate)
        {
            _browsers++;
            watch = _watch ??= new ClusterWatch(admin, time);
        }

        try
        {
            var updates = watch.Subscribe();
            await foreach (var update in updates.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return update;
            }
        }
        finally
        {
            await LeaveAsync(watch).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the cluster as the browsers see it.</summary>
    public ClusterView GetView()
    {
        lock (_gate)
        {
            return _watch?.GetView() ?? ClusterView.Empty;
        }
    }

    private async Task LeaveAsync(ClusterWatch watch)
    {
        lock (_gate)
        {
            if (--_browsers > 0)
            {
                return;
            }

            // The next browser starts another watch, even while this one ends.
            _watch = null;
        }

        await watch.DisposeAsync().ConfigureAwait(false);
    }
}
