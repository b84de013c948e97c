using System.Diagnostics;
using System.Reflection;

namespace RpcNet.Core.Tests.FailedAllocations;

/// <summary>Finds the places that allocate a buffer by their stacks, and fails each of them once. It affects the whole process.</summary>
internal sealed class FailingAllocator : IDisposable
{
    /// <summary>These types only pass a request on, so they don't tell places apart.</summary>
    private static readonly string[] Plumbing =
    [
        "BufferPool", "MemoryCounter", "MemoryAccount", "StreamMemory", "PooledBufferWriter", "TcpStream",
        "Chunk", "ChunkPool", "ChunkAccount", "ByteQueue", "FrameBuffer", "SendBuffer", "ReceiveBuffer",
    ];

    private readonly Lock _gate = new();
    private readonly HashSet<string> _failed = [];
    private readonly int _depth;
    private volatile bool _isArmed;
    private string? _place;

    /// <param name="depth">The number of methods that identify a place.</param>
    public FailingAllocator(int depth)
    {
        _depth = depth;
        BufferPool.Allocating = OnAllocating;
    }

    /// <summary>Fails the next allocation at a place that hasn't failed yet.</summary>
    public void Arm()
    {
        _place = null;
        _isArmed = true;
    }

    /// <summary>Returns the place that has failed since <see cref="Arm"/>, or null.</summary>
    public string? Disarm()
    {
        lock (_gate)
        {
            _isArmed = false;
            return _place;
        }
    }

    /// <summary>Lets each place fail again.</summary>
    public void Reset() => _failed.Clear();

    public void Dispose() => BufferPool.Allocating = null;

    private static string? Describe(MethodBase? method)
    {
        if (method?.DeclaringType is not { Namespace: { } space } type || type.Assembly == typeof(FailingAllocator).Assembly)
        {
            return null;
        }

        if (!space.StartsWith("RpcNet", StringComparison.Ordinal) || Plumbing.Contains(type.Name))
        {
            return null;
        }

        // The state machine of an async method is named <Method>d__1.
        return type.Name[0] == '<' ? $"{type.DeclaringType?.Name}.{type.Name.Split('<', '>')[1]}" : $"{type.Name}.{method.Name}";
    }

    private void OnAllocating(int size)
    {
        if (!_isArmed)
        {
            return;
        }

        var methods = new StackTrace().GetFrames().Select(static f => Describe(f.GetMethod())).OfType<string>().Distinct();
        var place = string.Join(" < ", methods.Take(_depth)) + (size > BufferPool.MaxSmallBytes ? " (large)" : "");
        lock (_gate)
        {
            if (!_isArmed || !_failed.Add(place))
            {
                return;
            }

            _isArmed = false;
            _place = place;
        }

        throw new InsufficientMemoryException();
    }
}
