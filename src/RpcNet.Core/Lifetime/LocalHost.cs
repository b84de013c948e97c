using System.Security.Cryptography;

namespace RpcNet.Lifetime;

/// <summary>
/// The host that a server or a channel belongs to. Its servers take calls from other hosts only between the application's start and its
/// stop. They take the calls of its own channels for as long as they listen.
/// </summary>
/// <remarks>All members may be called concurrently.</remarks>
internal sealed class LocalHost
{
    private static readonly AsyncLocal<LocalHost?> s_current = new();

    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isStopping;

    /// <summary>The host whose start runs the current code. A channel that this code creates by hand belongs to that host.</summary>
    public static LocalHost? Current
    {
        get => s_current.Value;
        set => s_current.Value = value;
    }

    /// <summary>Sent in SETTINGS. Addresses can't identify a host's own connections, which may pass a proxy or address translation.</summary>
    public int Id { get; } = RandomNumberGenerator.GetInt32(1, int.MaxValue);

    /// <summary>The host's node id; null outside a cluster. Set before the host listens.</summary>
    public string? MemberId { get; set; }

    /// <summary>The name of the host's cluster. Set with <see cref="MemberId"/>.</summary>
    public string? ClusterName { get; set; }

    /// <summary>Null outside a cluster.</summary>
    public OpenCalls? OpenCalls { get; set; }

    /// <summary>Completes when the application has started.</summary>
    public Task Ready => _ready.Task;

    public StopWatchdog Watchdog { get; } = new();

    public bool IsStopping => _isStopping;

    public void MarkReady() => _ready.TrySetResult();

    public void MarkStopping() => _isStopping = true;
}
