using System.Text;
using RpcNet.Framing;
using RpcNet.Transports;

namespace RpcNet.Server.Internal;

/// <summary>The server's side of one lane. It starts and cancels calls, and never runs user code while it reads.</summary>
internal sealed class ServerLane : IAsyncDisposable
{
    private readonly Dictionary<uint, ServerMethod?> _methods = [];
    private readonly Dictionary<uint, string> _unknownNames = [];
    private readonly Dictionary<uint, ServerLaneCall> _active = [];
    private readonly Lock _gate = new();
    private readonly ITransportStream _stream;
    private readonly DeadlineMonitor _deadlines;
    private uint? _lastSent;

    private ServerLane(ConnectionParts parts, DeadlineMonitor deadlines, ITransportStream stream, LaneWriter writer)
    {
        _stream = stream;
        _deadlines = deadlines;
        Parts = parts;
        Writer = writer;
    }

    public ConnectionParts Parts { get; }

    public LaneWriter Writer { get; }

    public static async Task<ServerLane> OpenAsync(
        ConnectionParts parts, DeadlineMonitor deadlines, long laneId, Action<Exception> onFailed, CancellationToken cancellationToken)
    {
        var stream = await parts.Caller.Transport
            .OpenStreamAsync(TransportStreamDirection.Unidirectional, cancellationToken).ConfigureAwait(false);
        var preface = new byte[2 * VarInt.MaxLength];
        var length = VarInt.Write(preface, StreamType.Lane);
        length += VarInt.Write(preface.AsSpan(length), laneId);
        await stream.WriteAsync(preface.AsMemory(0, length), endStream: false, cancellationToken).ConfigureAwait(false);
        var writer = new LaneWriter(stream, parts.Settings.Limits.LaneQueueBytes, parts.Memory.Account, onFailed);
        return new ServerLane(parts, deadlines, stream, writer);
    }

    /// <summary>Reads frames until the stream ends. Pauses while the client is slow to take its responses.</summary>
    public async Task ReadAsync(FrameReader reader, CancellationToken cancellationToken)
    {
        reader.AllowInlineReads();
        try
        {
            do
            {
                while (reader.TryRead(out var frame))
                {
                    OnFrame(frame);
                    while (!Writer.HasRoom)
                    {
                        await Writer.WaitForRoomAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
                    }
                }
            }
            while (await reader.FillAsync(cancellationToken).ConfigureAwait(false));
        }
        catch (Exception e) when (e is RpcProtocolException || e.IsOutOfMemory())
        {
            // The end of a connection runs user code, which mustn't block the transport's thread.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            throw;
        }
    }

    public void Remove(uint callId)
    {
        lock (_gate)
        {
            _active.Remove(callId);
        }
    }

    /// <summary>Cancels the calls whose deadline has passed. Returns the next deadline.</summary>
    public long Expire(long now)
    {
        var next = long.MaxValue;
        lock (_gate)
        {
            foreach (var call in _active.Values)
            {
                var deadline = call.Deadline.On(Parts.Dispatcher.Time);
                if (deadline > now)
                {
                    next = Math.Min(next, deadline);
                }
                else
                {
                    RequestCancel(call);
                }
            }
        }

        return next;
    }

    public void CancelAll()
    {
        lock (_gate)
        {
            foreach (var call in _active.Values)
            {
                RequestCancel(call);
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        Writer.Dispose();
        return _stream.DisposeAsync();
    }

    private static void RequestCancel(ServerLaneCall call)
    {
        if (!call.CancelRequested)
        {
            call.CancelRequested = true;
            call.QueueCancel();
        }
    }

    private void OnFrame(in Frame frame)
    {
        switch (frame.Header.Type)
        {
            case FrameType.Request:
                OnRequest(frame);
                break;
            case FrameType.Cancel:
                Cancel(frame.Header.CallId);
                break;
            case FrameType.Padding:
                // The withdrawn request may have had the time of those that follow it.
                _lastSent = null;
                break;
            case FrameType.DefineMethod:
                OnDefineMethod(frame);
                break;
        }
    }

    private void OnDefineMethod(in Frame frame)
    {
        if (_methods.Count >= WireLimits.MethodsPerLane)
        {
            throw new RpcProtocolException($"A lane can define at most {WireLimits.MethodsPerLane} methods.", RpcErrorCode.LimitExceeded);
        }

        if (frame.Payload.Length > WireLimits.MethodNameBytes)
        {
            throw new RpcProtocolException($"The name of a method has {frame.Payload.Length} bytes, but the limit is {WireLimits.MethodNameBytes}.", RpcErrorCode.LimitExceeded);
        }

        var name = Encoding.UTF8.GetString(frame.Payload.Span);
        var method = Parts.Methods.Find(name);
        if (!_methods.TryAdd(frame.Header.Argument, method))
        {
            throw new RpcProtocolException($"The method id {frame.Header.Argument} was defined twice.");
        }

        if (method is null)
        {
            _unknownNames[frame.Header.Argument] = name;
        }
    }

    private void OnRequest(in Frame frame)
    {
        var callId = frame.Header.CallId;
        if (!_methods.TryGetValue(frame.Header.Argument, out var method))
        {
            throw new RpcProtocolException($"A request has the method id {frame.Header.Argument}, which wasn't defined.");
        }

        if (frame.Payload.Length > Parts.Settings.Limits.InlinePayloadBytes)
        {
            throw new RpcProtocolException(
                $"A request in a lane has {frame.Payload.Length} bytes, but the limit is {Parts.Settings.Limits.InlinePayloadBytes}.",
                RpcErrorCode.LimitExceeded);
        }

        lock (_gate)
        {
            if (_active.ContainsKey(callId))
            {
                throw new RpcProtocolException($"The call id {callId} is in use.");
            }
        }

        var extension = FrameExtension.Read(frame.Extension);
        extension.Sent ??= _lastSent;
        _lastSent = extension.Sent;
        var name = method is null ? _unknownNames[frame.Header.Argument] : method.Descriptor.FullName;
        var call = ServerLaneCall.Rent(this, callId);
        if (!call.TryAccept(method, name, frame, extension))
        {
            call.Free();
            return;
        }

        try
        {
            lock (_gate)
            {
                _active.Add(callId, call);
            }

            _deadlines.Arm(call.Deadline.On(Parts.Dispatcher.Time));
        }
        finally
        {
            // The call is counted already, so it must end in the usual way, even if the lane fails here.
            Parts.Queue.Enqueue(call);
        }
    }

    public void Cancel(uint callId)
    {
        lock (_gate)
        {
            if (_active.TryGetValue(callId, out var call))
            {
                RequestCancel(call);
            }
        }
    }
}
