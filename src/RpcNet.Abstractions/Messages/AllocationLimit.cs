namespace RpcNet.Messages;

/// <summary>Limits the memory that this thread allocates while it creates the objects of a message, until it's disposed.</summary>
/// <remarks>The size of a message says little about that: one byte can stand for an object with many members and initializers.</remarks>
internal readonly ref struct AllocationLimit
{
    /// <summary>How many small items a loop may create between two checks. A check takes longer than reading a number.</summary>
    public const int ItemsPerCheck = 256;

    /// <summary>The ceiling once a check has failed, so that all later ones fail too.</summary>
    private const long Passed = -1;

    private const int ObjectFactor = 16;

    /// <summary>The first use of a type also creates its converters.</summary>
    private const int MinObjectBytes = 16 << 20;

    /// <summary>What a reader may allocate between two checks of the heap.</summary>
    private const int StepBytes = 4 << 20;

    /// <summary>0 without a limit.</summary>
    [ThreadStatic]
    private static long _ceiling;

    [ThreadStatic]
    private static long _nextStep;

    private readonly long _outer;

    public AllocationLimit(long maxBytes)
    {
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        _outer = _ceiling;
        _ceiling = allocated + maxBytes;
        _nextStep = _outer == 0 ? allocated + StepBytes : _nextStep;
    }

    public static bool IsSet => _ceiling != 0;

    /// <summary>The limit for the objects of one message, which is the same for every door and side.</summary>
    public static long GetMaxBytes(int maxMessageBytes) => Math.Max(ObjectFactor * (long)maxMessageBytes, MinObjectBytes);

    /// <param name="planned">The bytes that the caller is about to allocate.</param>
    /// <exception cref="ExpansionException">The thread allocates more than its limit.</exception>
    /// <exception cref="InsufficientMemoryException">The message is large, and the heap is nearly full.</exception>
    public static void Check(long planned = 0)
    {
        if (!IsSet)
        {
            return;
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread();
        if (allocated + planned > _ceiling)
        {
            _ceiling = Passed;
            throw new ExpansionException("The objects take too much memory.", isOfObjects: true);
        }

        if (allocated > _nextStep)
        {
            HeapMargin.Ensure();
            _nextStep = allocated + StepBytes;
        }
    }

    /// <exception cref="ExpansionException">A check has failed. The application's converters may have caught its exception.</exception>
    public void Dispose()
    {
        try
        {
            if (_ceiling == Passed)
            {
                Check();
            }
        }
        finally
        {
            _ceiling = _outer;
        }
    }

    /// <summary>Gives back what the thread has allocated until it's disposed. A check's garbage isn't part of the message.</summary>
    /// <param name="keptBytes">The most that becomes part of the message. This much isn't given back.</param>
    public readonly ref struct Exemption(long keptBytes)
    {
        private readonly long _start = GC.GetAllocatedBytesForCurrentThread();

        public Exemption()
            : this(keptBytes: 0)
        {
        }

        public void Dispose()
        {
            if (_ceiling > 0)
            {
                _ceiling += Math.Max(0, GC.GetAllocatedBytesForCurrentThread() - _start - keptBytes);
            }
        }
    }
}

/// <summary>A message has grown beyond a limit while it was converted.</summary>
/// <param name="message">The limit, as a sentence.</param>
/// <param name="isOfObjects">Whether it's the limit for its objects, and not for its bytes.</param>
internal sealed class ExpansionException(string message, bool isOfObjects = false) : Exception(message)
{
    public bool IsOfObjects => isOfObjects;
}
