using System.Runtime.CompilerServices;

namespace RpcNet.Client.Internal;

/// <summary>Makes the request with which a broken stream continues, from values that the caller can't change.</summary>
/// <param name="method">A method that can resume.</param>
/// <param name="request">The call's own copy of its arguments.</param>
/// <param name="serializer">Keeps items that become part of the request; null if nobody changes the items.</param>
internal sealed class ResumePoint<TRequest, TInput, TOutput>(
    RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IRpcSerializer? serializer)
{
    private TRequest _beforeItem = request;
    private TRequest _afterItem = request;
    private bool? _holdsItems;
    private MessageSnapshot<TOutput>? _item;

    /// <summary>The request with which the stream began.</summary>
    public TRequest First { get; } = request;

    /// <summary>The request for what comes after the last item.</summary>
    public TRequest Request => _item is null ? _afterItem : method.Resume!(_beforeItem, _item.Copy);

    /// <summary>Notes an item, before the caller gets it.</summary>
    public void Advance(TOutput item)
    {
        _beforeItem = _afterItem;
        _afterItem = method.Resume!(_beforeItem, item);
        if (serializer is not null && !typeof(TOutput).IsValueType && item is not (null or string))
        {
            _holdsItems ??= Holds(_afterItem, item);
        }

        if (_holdsItems == true)
        {
            _item ??= new MessageSnapshot<TOutput>(isReused: true);
            _item.Clear();
            _item.Take(method.Output, serializer!, item);
        }
    }

    private static bool Holds(object? arguments, object item) => arguments is ITuple tuple
        ? Enumerable.Range(0, tuple.Length).Any(i => tuple[i] == item)
        : arguments == item;
}
