using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>What a call sends besides its request, and who receives what the server sends besides its response.</summary>
/// <param name="Options">The caller's options.</param>
/// <param name="Context">The context that filters share; null without filters.</param>
internal readonly record struct CallSetup(RpcCallOptions? Options, ClientCallContext? Context)
{
    public RpcMetadata? Metadata => Context is null ? Options?.Metadata : Context.RequestMetadataOrNull;

    public void Deliver(in FrameExtension extension)
    {
        if (extension.Metadata is { } metadata)
        {
            if (Context is not null)
            {
                Context.ResponseMetadata = metadata;
            }

            if (Context is not { DefersMetadata: true })
            {
                Options?.OnResponseMetadata?.Invoke(metadata);
            }
        }

        if (extension.Trailers is { } trailers)
        {
            if (Context is not null)
            {
                Context.Trailers = trailers;
            }

            if (Context is not { DefersMetadata: true })
            {
                Options?.OnTrailers?.Invoke(trailers);
            }
        }
    }
}
