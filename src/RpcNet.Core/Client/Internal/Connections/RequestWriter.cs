using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Queues;
using RpcNet.Threading;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>Writes requests and their items in the form that a connection's server reads. Any thread may use it.</summary>
internal sealed class RequestWriter(NegotiatedSettings settings, RpcChannelOptions options, StallMonitor stalls)
{
    /// <summary>Above this size, sending a request in vain costs more than the round trip for asking.</summary>
    private const int MaxUninvitedBytes = 64 * 1024;

    public RequestExtension Extension { get; } = new(settings, options, stalls);

    public IRpcSerializer SerializerOf(RpcMethod method) => options.SerializerOf(method);

    public StreamFrameWriter CreateFrameWriter(ITransportStream stream, CallMemory? memory) => new(stream, settings.Compression, memory);

    /// <summary>Returns the flags that state the form of a method's arguments, if the server reads them.</summary>
    public FrameFlags StateForm(RpcMethod method) => settings.Peer.ReadsArgumentForms ? method.ArgumentForm.ToFlags() : FrameFlags.None;

    /// <summary>Appends a call's arguments.</summary>
    /// <inheritdoc cref="PayloadCompression.Write"/>
    public (int Length, FrameFlags Flags) Write<T>(
        RpcMethod method, RpcMarshaller<T> marshaller, in T request, in CallSetup setup, PooledBufferWriter buffer, int maxBytes)
    {
        if (setup.Slot is { Mode: SlotMode.Ask })
        {
            return default;
        }

        var serializer = SerializerOf(method);
        if (setup.Arguments is not MessageSnapshot<T> snapshot)
        {
            return settings.Compression.Write(marshaller, serializer, buffer, request, maxBytes);
        }

        return snapshot.TryAppend(marshaller, serializer, settings.Compression, buffer, maxBytes, out var written)
            ? written
            : settings.Compression.Write(marshaller, serializer, buffer, snapshot.Copy, maxBytes);
    }

    /// <summary>Serializes the arguments of a call that has its own stream.</summary>
    /// <exception cref="RpcFaultException">The arguments can't be serialized, or are too large for the server.</exception>
    public SerializedMessage Serialize<T>(RpcMethod method, RpcMarshaller<T> marshaller, T request, in CallSetup setup, PooledBufferWriter buffer)
    {
        try
        {
            var (length, flags) = Write(method, marshaller, request, setup, buffer, settings.MessageLimit.Bytes);
            settings.MessageLimit.Check(length);
            return new SerializedMessage(buffer, 0, flags);
        }
        catch (Exception e) when (e is RpcFaultException or RpcSerializationException)
        {
            throw Faults.RequestFailure(method, e);
        }
    }

    /// <summary>Sends the input of a streaming call until it ends.</summary>
    public Task WriteItemsAsync<T>(
        StreamFrameWriter writer, RpcMethod method, RpcMarshaller<T> marshaller, IAsyncEnumerable<T> input, CancellationToken token) =>
        writer.WriteItemsAsync(input, marshaller, SerializerOf(method), settings.MessageLimit, abandonSource: true, token);

    /// <summary>Whether a call's input waits until the server has accepted the call.</summary>
    public bool AwaitsAcceptance(RpcMethod method, ICallOwner owner) =>
        settings.Peer.SendsAccepted && (owner.SurvivesRefusal || settings.Peer.Slots?.Limits(method) == true);

    /// <summary>Whether the request is serialized already, and would fit a lane.</summary>
    public bool IsSmall(SerializedMessage? request) => request?.Payload.Length <= settings.MaxInlineBytes;

    /// <summary>Whether the request is sure to need a stream.</summary>
    public bool IsLarge(in CallSetup setup) =>
        setup.Arguments?.Bytes > settings.MaxInlineBytes && setup.Slot is not { Mode: SlotMode.Ask };

    /// <summary>Returns the bytes that a large call already has, so that it doesn't hold them twice; null if they don't fit.</summary>
    public SerializedMessage? TryBorrow<T>(RpcMethod method, RpcMarshaller<T> marshaller, in CallSetup setup)
    {
        if (!IsLarge(setup) || setup.Arguments is not MessageSnapshot<T> snapshot)
        {
            return null;
        }

        return snapshot.TryLend(marshaller, SerializerOf(method), settings.Compression, settings.MessageLimit.Bytes);
    }

    /// <summary>Whether the call must ask for a slot before it sends this many bytes.</summary>
    public bool MustAskFirst(RpcMethod method, in CallSetup setup, int bytes)
    {
        var isUninvited = setup.Slot is null or { Mode: not SlotMode.Ask, IsInvited: false };
        return bytes > MaxUninvitedBytes && isUninvited && settings.Peer.Slots?.Limits(method) == true;
    }

    /// <summary>Returns what the caller gets when its stream of items can't be sent.</summary>
    public static Exception TranslateInputFailure(RpcMethod method, Exception e) => e switch
    {
        _ when e.IsOutOfMemory() => Faults.OutOfMemory(atServer: false, e),
        RpcSerializationException => new RpcFaultException(
            RpcStatusCode.InvalidArgument,
            RpcSerializationException.Explain(e, $"An item of {method.FullName} cannot be written"),
            innerException: e),
        _ => e,
    };
}
