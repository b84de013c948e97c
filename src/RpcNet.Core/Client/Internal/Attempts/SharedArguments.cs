using RpcNet.Messages;

namespace RpcNet.Client.Internal;

/// <summary>Reads the arguments once for all servers of a CallAllAsync, although its delegate runs for each server. Thread-safe.</summary>
/// <remarks>
/// The first calls of the delegate's runs share their bytes if their arguments are equal. Later calls can't: the delegate may have
/// changed the same object after a server's answer. They still share the items of iterators.
/// </remarks>
internal sealed class SharedArguments
{
    private readonly Lock _gate = new();
    private readonly IteratorItems _iterators = new();
    private (RpcMethod Method, object? Request, MessageSnapshot Snapshot)? _first;

    /// <param name="isFirst">Whether it's the first call to its server.</param>
    public MessageSnapshot<T> Take<T>(RpcMethod method, RpcMarshaller<T> marshaller, IRpcSerializer serializer, T request, bool isFirst)
    {
        lock (_gate)
        {
            if (isFirst && _first is { } first && first.Method == method && Equals(first.Request, request))
            {
                return (MessageSnapshot<T>)first.Snapshot;
            }

            using var sharing = _iterators.Use();
            var snapshot = new MessageSnapshot<T>().Take(marshaller, serializer, request);
            if (isFirst)
            {
                _first ??= (method, request, snapshot);
            }

            return snapshot;
        }
    }
}
