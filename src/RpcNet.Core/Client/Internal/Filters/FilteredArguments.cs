using System.Collections;
using RpcNet.Messages;

namespace RpcNet.Client.Internal;

/// <summary>Decides when the arguments of a call with filters are serialized. All members may be called concurrently.</summary>
/// <remarks>
/// Until a filter asks for the request, that happens once, before the caller goes on. After that, the filter can change the
/// object at any time, so each <c>next</c> serializes it. design/decisions/0054-a-call-serializes-its-arguments-when-it-starts.md
/// has the reasons.
/// </remarks>
internal sealed class FilteredArguments<T>(ChannelInvoker invoker, RpcMethod method, RpcMarshaller<T> marshaller, T original)
{
    private static readonly bool MayHoldIterators = IteratorTypes.AreWithin(typeof(T));

    private readonly IteratorItems _iterators = new();

    /// <summary>The arguments before any filter has had them; null until they're serialized.</summary>
    private MessageSnapshot<T>? _untouched;

    /// <summary>The iterators in <see cref="_untouched"/> that had items; null for a type without any.</summary>
    private readonly HashSet<IEnumerable>? _read = MayHoldIterators ? new(ReferenceEqualityComparer.Instance) : null;

    /// <summary>The same object once more, if it had lost items by then; usually null.</summary>
    private MessageSnapshot<T>? _drained;
    private bool _isHandedOver;

    public RpcMethod Method => method;

    /// <summary>Called when the filters wait, so that the caller goes on.</summary>
    public void KeepForLater(RpcCallOptions? options)
    {
        lock (this)
        {
            if (!_isHandedOver)
            {
                _untouched ??= Serialize(original, options, _read);
            }
        }
    }

    /// <summary>Called before a filter gets or replaces the request.</summary>
    public void HandOver(RpcCallOptions? options)
    {
        lock (this)
        {
            var isFirst = !_isHandedOver;
            _isHandedOver = true;
            if (!isFirst || !MayHoldIterators)
            {
                return;
            }

            // The filter may use up an iterator, so its items are kept now. Only RpcNet's own codecs can replay them.
            _untouched ??= Serialize(original, options, _read);
            if (_untouched is not null && Serialize(original, options, written: null) is { } again && again.IsShorterThan(_untouched))
            {
                _drained = again;
            }
        }
    }

    /// <summary>Returns what to send; null where RpcNet's own code has the arguments.</summary>
    /// <exception cref="RpcFaultException">InvalidArgument: a filter has changed arguments whose items are gone.</exception>
    public MessageSnapshot<T>? Take(T request, RpcCallOptions? options)
    {
        lock (this)
        {
            if (!_isHandedOver)
            {
                return _untouched ??= Serialize(original, options, _read);
            }

            HashSet<IEnumerable>? written = _read is { Count: > 0 } ? new(ReferenceEqualityComparer.Instance) : null;
            var current = Serialize(request, options, written);
            if (_drained is not null)
            {
                return current!.HasBytesOf(_drained) ? _untouched : throw CreateLossFault();
            }

            // What a filter has put in the place of a used-up iterator, such as its ToList(), lacks the items.
            return written is not null && _read!.Any(read => !written.Contains(read) && IsUsedUp(read)) ? throw CreateLossFault() : current;
        }
    }

    private static bool IsUsedUp(IEnumerable iterator) => !iterator.Cast<object>().Any();

    private MessageSnapshot<T>? Serialize(T request, RpcCallOptions? options, HashSet<IEnumerable>? written)
    {
        using var replaying = _iterators.Use(written);
        return invoker.ReadArguments(method, marshaller, request, options, mayDiffer: _isHandedOver);
    }

    private RpcFaultException CreateLossFault() => new(
        RpcStatusCode.InvalidArgument,
        $"A filter has changed the arguments of {method.FullName}, but they have lost items since the call started. "
        + "Pass a list instead of a sequence that can be read only once, and don't change it until the call has ended.")
    {
        MayHaveExecuted = false,
        Origin = FaultOrigin.Local,
    };
}
