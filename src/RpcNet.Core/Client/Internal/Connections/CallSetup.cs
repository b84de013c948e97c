using RpcNet.Framing;
using RpcNet.Queues;
using RpcNet.Transports;

namespace RpcNet.Client.Internal;

/// <summary>What an attempt sends besides its request, and who receives what the server sends besides its response.</summary>
/// <param name="Owner">The call.</param>
/// <param name="Metadata">The request's metadata.</param>
/// <param name="Received">Keeps the server's metadata for the caller; null if the caller doesn't want it.</param>
internal readonly record struct CallSetup(ICallOwner Owner, CallDeadline Deadline, RpcMetadata? Metadata, ReceivedMetadata? Received)
{
    /// <summary>What the attempt sends instead of the request object; null if only RpcNet's own code has that object.</summary>
    public MessageSnapshot? Arguments { get; init; }

    /// <inheritdoc cref="RpcCallOptions.IsForwarded"/>
    public bool IsForwarded { get; init; }

    /// <inheritdoc cref="RpcCallOptions.User"/>
    public byte[]? User { get; init; }

    /// <summary>Whether the call could take a slot of another server.</summary>
    public bool WaitsAnywhere { get; init; }

    /// <summary>Null for a first attempt, which runs if a slot is free.</summary>
    public SlotRequest? Slot { get; init; }

    /// <summary>Null for an attempt that says nothing about its caller's earlier attempts.</summary>
    public CallerTerms? Caller { get; init; }

    /// <summary>What is known of a Stream argument.</summary>
    public StreamInfo? Stream { get; init; }

    /// <inheritdoc cref="RpcCallOptions.Range"/>
    public StreamRange? Range { get; init; }

    /// <summary>How many bytes at the start of a Stream result the server should replace with their hash.</summary>
    public long HashedBytes { get; init; }

    public void Deliver(in FrameExtension extension)
    {
        if (extension.Metadata is { } metadata)
        {
            Received?.Metadata = metadata;
        }

        if (extension.Trailers is { } trailers)
        {
            Received?.Trailers = trailers;
        }
    }
}

/// <summary>The metadata and trailers of one attempt. The caller gets them only if that attempt counts.</summary>
internal sealed class ReceivedMetadata
{
    public RpcMetadata? Metadata { get; set; }

    public RpcMetadata? Trailers { get; set; }

    public ITransportConnection? Connection { get; set; }

    /// <summary>Called when an attempt has got its stream, before it sends the request. It must not block or throw.</summary>
    public Action<ITransportConnection>? OnOpened { get; init; }

    /// <inheritdoc cref="RpcCallOptions.OnEarlyMetadata"/>
    public Action<RpcMetadata>? OnEarly { get; init; }

    public void Clear()
    {
        Metadata = null;
        Trailers = null;
    }
}
