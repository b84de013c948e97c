using System.Runtime;
using Microsoft.Extensions.Logging;

namespace RpcNet.Client.Internal;

/// <summary>Counts the long-lived channels to each target, to notice a program that doesn't dispose its channels.</summary>
/// <remarks>
/// Only a garbage collection proves that a channel is forgotten, and a quiet process may have none for hours. So this
/// class requests a collection when channels pile up. It never closes a channel. All members may be called concurrently.
/// </remarks>
/// <param name="time">The clock.</param>
/// <param name="collect">Requests a garbage collection.</param>
internal sealed partial class OpenChannels(TimeProvider time, Action collect)
{
    /// <summary>Far more channels than a target needs, and far fewer than the usual limit of 1,024 open files.</summary>
    public const int FirstThreshold = 32;

    /// <summary>Younger channels may belong to running requests. SocketsHttpHandler keeps idle connections as long.</summary>
    public static readonly TimeSpan MinAge = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Tally> _targets = [];
    private bool _hasLoggedMany;
    private bool _hasLoggedForgotten;

    /// <summary>The garbage collector belongs to the process, so a channel's own clock doesn't apply.</summary>
    public static OpenChannels OfProcess { get; } = new(TimeProvider.System, CollectInBackground);

    /// <summary>Notes a new channel. Pass the result to <see cref="Remove"/> once, when the channel is closed.</summary>
    public Entry Add(string target, ILogger logger)
    {
        var entry = new Entry(target, logger);

        // The caller's context may refer to the channel.
        using (ExecutionContext.SuppressFlow())
        {
            entry.Timer = time.CreateTimer(_ => Count(entry), null, MinAge, Timeout.InfiniteTimeSpan);
        }

        return entry;
    }

    public void Remove(Entry entry, bool isForgotten)
    {
        entry.Timer?.Dispose();
        if (isForgotten && TryClaimWarning(ref _hasLoggedForgotten, entry.Logger))
        {
            LogForgotten(entry.Logger, entry.Target);
        }

        lock (_gate)
        {
            entry.IsRemoved = true;
            if (!entry.IsCounted)
            {
                return;
            }

            var tally = _targets[entry.Target];
            tally.Channels--;
            if (tally.Channels == 0)
            {
                _targets.Remove(entry.Target);
            }
            else if (isForgotten)
            {
                // Only a collection that finds something lowers the threshold again.
                tally.Threshold = Math.Clamp(2 * tally.Channels, FirstThreshold, tally.Threshold);
            }
        }
    }

    private void Count(Entry entry)
    {
        int channels;
        lock (_gate)
        {
            if (entry.IsRemoved)
            {
                return;
            }

            if (!_targets.TryGetValue(entry.Target, out var tally))
            {
                tally = new Tally();
                _targets.Add(entry.Target, tally);
            }

            entry.IsCounted = true;
            channels = ++tally.Channels;
            if (channels < tally.Threshold)
            {
                return;
            }

            tally.Threshold = 2 * channels;
        }

        if (TryClaimWarning(ref _hasLoggedMany, entry.Logger))
        {
            LogManyChannels(entry.Logger, channels, entry.Target);
        }

        collect();
    }

    private static void CollectInBackground()
    {
        // In the other modes, the application has asked the runtime to avoid full collections.
        if (GCSettings.LatencyMode is GCLatencyMode.Interactive or GCLatencyMode.Batch)
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
        }
    }

    /// <summary>A channel without a logger must not use up the only warning.</summary>
    private static bool TryClaimWarning(ref bool hasLogged, ILogger logger) =>
        logger.IsEnabled(LogLevel.Warning) && !Interlocked.Exchange(ref hasLogged, true);

    [LoggerMessage(1020, LogLevel.Warning,
        "A channel to {Target} was never disposed, so it stayed open until a garbage collection. "
        + "Reuse one channel for each target, or dispose each channel. This warning appears only once")]
    private static partial void LogForgotten(ILogger logger, string target);

    [LoggerMessage(1021, LogLevel.Warning,
        "{Count} channels to {Target} have been open for a minute or longer. "
        + "Reuse one channel for each target, or dispose each channel. This warning appears only once")]
    private static partial void LogManyChannels(ILogger logger, int count, string target);

    /// <summary>Stands for a channel without keeping it alive.</summary>
    internal sealed class Entry(string target, ILogger logger)
    {
        public string Target => target;

        public ILogger Logger => logger;

        public ITimer? Timer { get; set; }

        public bool IsCounted { get; set; }

        public bool IsRemoved { get; set; }
    }

    private sealed class Tally
    {
        public int Channels { get; set; }

        /// <summary>The number of channels at which the next collection is requested.</summary>
        public int Threshold { get; set; } = FirstThreshold;
    }
}
