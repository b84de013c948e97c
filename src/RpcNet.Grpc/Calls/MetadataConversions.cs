using Grpc.Core;

namespace RpcNet.Grpc.Calls;

/// <summary>Copies entries between gRPC's metadata and RpcNet's. Both have the same rules for keys.</summary>
internal static class MetadataConversions
{
    public static Metadata ToGrpc(this RpcMetadata? source)
    {
        var metadata = new Metadata();
        foreach (var (key, value) in source ?? RpcMetadata.Empty)
        {
            metadata.Add(value.Text is { } text ? new Metadata.Entry(key, text) : new Metadata.Entry(key, value.Bytes.ToArray()));
        }

        return metadata;
    }

    /// <summary>The trailers of an error that this process may pass on to its own caller. An agent's fault withholds some.</summary>
    public static IEnumerable<Metadata.Entry> ListPassedTrailers(this RpcException error) =>
        error.Trailers.Where(e => error.Status.DebugException is not RpcFaultException fault || fault.MayPassOn(e.Key));

    public static RpcMetadata AddAll(this RpcMetadata target, Metadata source)
    {
        foreach (var entry in source)
        {
            if (entry.IsBinary)
            {
                target.Add(entry.Key, entry.ValueBytes);
            }
            else
            {
                target.Add(entry.Key, entry.Value);
            }
        }

        return target;
    }
}
