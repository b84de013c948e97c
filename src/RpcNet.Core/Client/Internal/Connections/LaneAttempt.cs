using System.Numerics;
using RpcNet.Framing;
using RpcNet.Threading;

namespace RpcNet.Client.Internal;

/// <summary>A unary call on a lane, from its request to its completion. Completed once, by the party that took its slot.</summary>
internal abstract class LaneAttempt : IQueuedWork
{
    /// <summary>The largest buffer that a pooled call keeps. Larger responses use rented memory.</summary>
    private const int KeptBytes = 1024;

    private LaneCalls _calls = null!;
    private CancellationToken _cancellationToken;
    private byte[] _buffer = [];
    private int _start;
    private int _extensionLength;
    private int _payloadLength;
    private CancellationTokenRegistration _registration;

    /// <summary>The method called.</summary>
    public abstract RpcMethod Method { get; }

    public uint CallId { get; private set; }

    /// <summary>Tells this call from later ones with the same id.</summary>
    public long Generation { get; private set; }

    public FrameTicket Ticket { get; set; }

    /// <summary>A timestamp of the clock; <see cref="long.MaxValue"/> for none.</summary>
    public long Deadline { get; private set; }

    public ClientLane Lane { get; private set; } = null!;

    /// <summary>Null once the call has ended.</summary>
    public ICallOwner? Owner => Setup.Owner;

    public ReceivedMetadata? Received => Setup.Received;

    public DispatchQueue Queue => _calls.Dispatch;

    protected ResponseReader Responses { get; private set; } = null!;

    protected CallSetup Setup { get; private set; }

    /// <summary>Set before completion when the call didn't end with a response from the server.</summary>
    protected Exception? Error { get; private set; }

    protected FrameHeader Header { get; private set; }

    protected ReadOnlyMemory<byte> Extension => _buffer.AsMemory(_start, _extensionLength);

    protected ReadOnlyMemory<byte> Payload => _buffer.AsMemory(_start + _extensionLength, _payloadLength);

    public void Attach(
        LaneCalls calls, ResponseReader responses, ClientLane lane, in CallSetup setup, CancellationToken cancellationToken)
    {
        Deadline = setup.Deadline.On(calls.Time);
        _calls = calls;
        Responses = responses;
        Lane = lane;
        Setup = setup;
        _cancellationToken = cancellationToken;
        Ticket = FrameTicket.None;
    }

    public void Bind(uint callId, long generation)
    {
        CallId = callId;
        Generation = generation;
    }

    /// <summary>Registers for the caller's cancellation. Called after the request has been queued.</summary>
    public void RegisterCancellation()
    {
        if (_cancellationToken.CanBeCanceled)
        {
            _registration = _cancellationToken.UnsafeRegister(static state => ((LaneAttempt)state!).Cancel(), this);
        }
    }

    /// <summary>Completes the call with a frame from the server. Copies the frame, since user code runs later.</summary>
    /// <param name="frame">The response or the fault.</param>
    /// <param name="receivedAt">The timestamp at which the frame was read from the transport.</param>
    /// <param name="ownReader">The reader of a stream that has only this frame. The call takes its buffer instead of a copy.</param>
    public void CompleteWith(in Frame frame, long receivedAt, FrameReader? ownReader = null)
    {
        // The deadline's timer may fire late. That must not change the outcome that the caller sees.
        if (receivedAt >= Deadline)
        {
            CompleteWith(Faults.DeadlineExceeded(Method, mayHaveExecuted: (frame.Header.Flags & FrameFlags.NotExecuted) == 0));
            return;
        }

        Header = frame.Header;
        _extensionLength = frame.Extension.Length;
        _payloadLength = frame.Payload.Length;
        var size = _extensionLength + _payloadLength;
        if (ownReader is not null && size > KeptBytes)
        {
            _buffer = ownReader.Detach(Responses.Memory, out var end);
            _start = end - size;
            Queue.Enqueue(this);
            return;
        }

        try
        {
            if (_buffer.Length < size)
            {
                _buffer = size <= KeptBytes
                    ? new byte[Math.Max(128, BitOperations.RoundUpToPowerOf2((uint)size))]
                    : Responses.Memory.Rent(size);
            }
        }
        catch (OutOfMemoryException e)
        {
            // Only this call is lost. The lane's reader goes on.
            CompleteWith(e);
            return;
        }

        frame.Extension.CopyTo(_buffer);
        frame.Payload.CopyTo(_buffer.AsMemory(_extensionLength));

        Queue.Enqueue(this);
    }

    /// <summary>Completes the call with a local failure. <see cref="Execute"/> turns a failed allocation into a fault.</summary>
    public void CompleteWith(Exception error)
    {
        Error = error;
        Queue.Enqueue(this);
    }

    public abstract void Execute();

    protected void Reset()
    {
        _registration.Dispose();
        _registration = default;
        if (_buffer.Length > KeptBytes)
        {
            Responses.Memory.Return(_buffer);
            _buffer = [];
        }

        _calls = null!;
        Responses = null!;
        Lane = null!;
        Setup = default;
        _cancellationToken = default;
        Error = null;
        Header = default;
        _start = 0;
        _extensionLength = 0;
        _payloadLength = 0;
    }

    private void Cancel() => _calls.Cancel(this, _cancellationToken);
}
