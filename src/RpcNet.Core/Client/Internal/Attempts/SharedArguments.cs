using RpcNet.Messages;

namespace RpcNet.Client.Internal;

/// <summary>When the first call of a CallAllAsync's run reads its arguments. Runs share the bytes of the first two stages.</summary>
internal enum ArgumentStage
{
    /// <summary>Before any filter has had them.</summary>
    Untouched,

    /// <summary>At the first <c>next</c> after a filter has had them.</summary>
    Filtered,

    /// <summary>At any other time, or for another call.</summary>
    Later,
}

/// <summary>Reads the arguments once for all servers of a CallAllAsync, although its delegate runs for each server. Thread-safe.</summary>
/// <remarks>
/// The first calls of the delegate's runs share their bytes if their arguments are equal. Later calls can't: the delegate may have
/// changed the same object after a server's answer. They still share the items of iterators.
/// </remarks>
internal sealed class SharedArguments
{
    private readonly Lock _gate = new();
    private readonly Dictionary<ArgumentStage, (RpcMethod Method, object? Request, MessageSnapshot Snapshot)> _first = [];

    public IteratorItems Iterators { get; } = new();

    public MessageSnapshot<T> Take<T>(
        RpcMethod method, RpcMarshaller<T> marshaller, IRpcSerializer serializer, T request, ArgumentStage stage, RequestLimit limit)
    {
        lock (_gate)
        {
            if (_first.TryGetValue(stage, out var first) && first.Method == method && Equals(first.Request, request))
            {
                return (MessageSnapshot<T>)first.Snapshot;
            }

            using var sharing = Iterators.Use();
            var snapshot = new MessageSnapshot<T>().Take(marshaller, serializer, request, limit);
            if (stage != ArgumentStage.Later)
            {
                _first.TryAdd(stage, (method, request, snapshot));
            }

            return snapshot;
        }
    }
}
