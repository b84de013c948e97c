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

    private readonly IteratorItems _iterators = invoker.SharedArguments?.Iterators ?? new();
    private readonly bool _isFirstCall = invoker.BeginSharedCall();

    /// <summary>The arguments before any filter has had them; null until they're serialized.</summary>
    private MessageSnapshot<T>? _untouched;

    /// <summary>The same object once more, if it had lost items by then; usually null.</summary>
    private MessageSnapshot<T>? _drained;

    /// <summary>Whether each reading gives other bytes, as when an iterator takes the next batch from a queue.</summary>
    private bool _keepsChanging;
    private bool _isHandedOver;

    /// <summary>Whether a <c>next</c> ran before any filter had the request.</summary>
    private bool _hasSent;

    /// <summary>Whether a <c>next</c> has run since then.</summary>
    private bool _hasTaken;

    public RpcMethod Method => method;

    /// <summary>Called when the filters wait, so that the caller goes on.</summary>
    public void KeepForLater(RpcCallOptions? options)
    {
        lock (this)
        {
            if (!_isHandedOver)
            {
                _untouched ??= Serialize(original, options, ArgumentStage.Untouched);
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
            _untouched ??= Serialize(original, options, ArgumentStage.Untouched);
            if (!_hasSent)
            {
                Reread(options);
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
                _hasSent = true;
                return _untouched ??= Serialize(original, options, ArgumentStage.Untouched);
            }

            // Most filters that look at a request after its call never send it again. By now, a loss looks like a change.
            if (_hasSent && !_hasTaken && MayHoldIterators)
            {
                Reread(options);
                _keepsChanging |= _drained is not null;
            }

            var current = Serialize(request, options, _hasTaken ? ArgumentStage.Later : ArgumentStage.Filtered);
            _hasTaken = true;
            if (_drained is not null && !_keepsChanging)
            {
                return current!.HasBytesOf(_drained) || current.HasBytesOf(_untouched!) ? _untouched : throw CreateLossFault();
            }

            // What a filter has put in the place of a used-up iterator, such as its ToList(), lacks the items.
            var isWhole = _untouched?.Iterators is not { } read || read.Except(current!.Iterators ?? []).All(_iterators.IsRepeatable);
            return isWhole && !_keepsChanging ? current : throw CreateLossFault();
        }
    }

    /// <summary>Finds out whether the first serialization has used up an iterator. That takes further items from a queue.</summary>
    private void Reread(RpcCallOptions? options)
    {
        if (_untouched is { IsWritten: true } && Serialize(original, options, ArgumentStage.Later) is { } again && !again.HasBytesOf(_untouched))
        {
            _drained = again.IsShorterThan(_untouched) ? again : null;
            _keepsChanging = _drained is null && !Serialize(original, options, ArgumentStage.Later)!.HasBytesOf(again);
        }
    }

    private MessageSnapshot<T>? Serialize(T request, RpcCallOptions? options, ArgumentStage stage)
    {
        using var replaying = _iterators.Use(MayHoldIterators ? new(ReferenceEqualityComparer.Instance) : null);
        return invoker.ReadArguments(method, marshaller, request, options, stage: _isFirstCall ? stage : ArgumentStage.Later);
    }

    private RpcFaultException CreateLossFault() => new(
        RpcStatusCode.InvalidArgument,
        $"A filter has had the arguments of {method.FullName}, and they no longer give the items that the call started with. "
        + "Pass a list instead of a sequence that can be read only once, and don't change it until the call has ended.")
    {
        MayHaveExecuted = false,
        Origin = FaultOrigin.Local,
    };
}
