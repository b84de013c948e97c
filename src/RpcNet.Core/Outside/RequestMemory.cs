using System.Net;
using RpcNet.Framing;
using RpcNet.Memory;

namespace RpcNet;

/// <summary>One web request's part of the memory budget. The door disposes it once, when the response is written.</summary>
/// <remarks>One reader of the request and one writer of the response can use it concurrently.</remarks>
internal sealed class RequestMemory : IDisposable
{
    /// <summary>Kestrel blocks a write when it holds this much of a response.</summary>
    public const int ResponseBufferBytes = 64 << 10;

    /// <summary>The arguments of a small request. Texts take twice their length, and reading them takes some more.</summary>
    private const int SmallArgumentBytes = 4 * OutsideMemory.SmallBytes;

    private readonly IPAddress _address;
    private readonly MethodMemory _method;
    private UnreadUpload? _upload;
    private long _argumentBytes;
    private long _downloadBytes;
    private long _largestOutput = CallMemory.StreamCallBytes;

    public RequestMemory(OutsideMemory shared, IPAddress? address, string connection, MethodMemory method)
    {
        Shared = shared;
        Connection = connection;
        _address = address ?? IPAddress.None;
        _method = method;
        Call.Open(shared.Callers.Acquire(_address)).SetMethod(method);
        Call.Add(CallMemory.StreamCallBytes);
    }

    public OutsideMemory Shared { get; }

    /// <summary>The id of the request's connection.</summary>
    public string Connection { get; }

    public CallMemory Call { get; } = new();

    /// <summary>Whether a forwarded call failed because this process lacked memory. The fault's message would blame "the client".</summary>
    public static bool IsShortage(RpcFaultException fault) =>
        fault is { Status: RpcStatusCode.ResourceExhausted, Origin: FaultOrigin.Local } && fault.GetBaseException().IsOutOfMemory();

    /// <summary>Returns why a call can't be forwarded, or null. The dispatcher decides that for a local call.</summary>
    public RpcFaultException? FindRefusal() => Shared.Gate.FindRefusal(Call);

    /// <summary>Decides on a large request, each time that it's about to grow. Many are admitted before any of them has a body.</summary>
    /// <exception cref="RpcFaultException">Unavailable: other calls have the memory.</exception>
    public void ThrowIfNoRoom()
    {
        // Callers behind a proxy share an address. Large requests leave an eighth of the budget, so that their small calls still pass.
        var budget = Call.Budget;
        Call.SetMethod(_method.OfLargeRequests);
        if (budget.Used - Call.Bytes >= budget.Limit / 8 * 7 && !Call.IsLight())
        {
            throw Shared.Refuse("other calls hold most of the memory budget");
        }
    }

    /// <summary>Counts the objects of the arguments.</summary>
    /// <inheritdoc cref="ThrowIfNoRoom"/>
    public void HoldArguments(long bytes)
    {
        Call.Set(ref _argumentBytes, bytes);
        if (bytes > SmallArgumentBytes)
        {
            ThrowIfNoRoom();
        }
    }

    public void ReleaseArguments() => Call.Set(ref _argumentBytes, 0);

    /// <summary>Counts a streamed body until the request ends. Called at most once.</summary>
    /// <inheritdoc cref="UnreadUpload(RequestMemory, long?, bool, long)"/>
    public UnreadUpload BeginUpload(long? length, bool isLarge, long bufferBytes = OutsideMemory.WaitingBytes) =>
        _upload = new UnreadUpload(this, length, isLarge, bufferBytes);

    /// <summary>Call it before a response or an item is held. A stream can always go on with items of a size that it has had.</summary>
    /// <inheritdoc cref="ThrowIfExhausted"/>
    public void CheckOutput(long bytes)
    {
        if (bytes > _largestOutput)
        {
            ThrowIfExhausted(bytes);
            _largestOutput = bytes;
        }
    }

    /// <exception cref="RpcFaultException">ResourceExhausted: the process would soon run out of memory.</exception>
    public void ThrowIfExhausted(long neededBytes = 0)
    {
        try
        {
            Call.ThrowIfExhausted(neededBytes);
        }
        catch (MemoryExhaustedException e)
        {
            throw Faults.OutOfMemory(atServer: true, e);
        }
    }

    /// <summary>Counts the web server's buffer from now on. A download only blocks when the socket has taken megabytes.</summary>
    /// <param name="otherBytes">What else the download holds.</param>
    public void HoldDownload(long otherBytes) => Call.Set(ref _downloadBytes, (2 * ResponseBufferBytes) + otherBytes);

    /// <summary>Waits for a write to the web server, and counts the web server's buffer while the write is blocked.</summary>
    /// <param name="bytes">The length of the write.</param>
    public async ValueTask WaitForWriteAsync(Task writing, long bytes)
    {
        var held = writing.IsCompleted || _downloadBytes > 0 ? 0 : ResponseBufferBytes + bytes;
        Call.Add(held);
        try
        {
            await writing.ConfigureAwait(false);
        }
        finally
        {
            Call.Add(-held);
        }
    }

    public void Dispose()
    {
        _upload?.End();
        Call.Dispose();
        Shared.Callers.Release(_address);
    }
}
