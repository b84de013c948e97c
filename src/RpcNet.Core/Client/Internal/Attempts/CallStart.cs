namespace RpcNet.Client.Internal;

/// <summary>What a call takes from its caller. It's read once, in the caller's flow and before any filter runs.</summary>
/// <param name="At">The timestamp of the start.</param>
internal readonly record struct CallStart(RpcCallOptions? Options, long At, TimeSpan? Timeout, CallDeadline Deadline)
{
    /// <summary>Whether a running handler makes the call.</summary>
    public bool IsNested { get; init; }

    /// <inheritdoc cref="RpcCallContext.HeldLimits"/>
    public long[]? HeldLimits { get; init; }

    /// <summary>Null unless the client has AddBearerToken.</summary>
    public ICallToken? Token { get; init; }

    /// <summary>Gets the server's metadata instead of the callbacks in <see cref="Options"/>; null without filters.</summary>
    public ICallListener? Listener { get; init; }

    public static CallStart Take(ChannelContext channel, RpcMethod method, RpcCallOptions? options)
    {
        var at = channel.Time.GetTimestamp();
        var handled = RpcContextAccessor.Current is { } current && BlazorDispatcher.Current is null ? current : null;
        var inherited = handled?.StartNestedCall();
        if (channel.ForwardContext is { } forward && method != ChannelContext.Connect)
        {
            options = forward(method, options);
        }

        // A call that a handler makes can't take longer than the call that is being handled.
        var timeout = options?.Timeout ?? method.Timeout ?? channel.DefaultTimeout;
        timeout = timeout == System.Threading.Timeout.InfiniteTimeSpan ? null : timeout;
        timeout = inherited is not null && !(timeout < inherited) ? inherited : timeout;
        return new CallStart(options, at, timeout, CallDeadline.After(timeout, channel.Time, at))
        {
            IsNested = handled is { HasEnded: false },
            HeldLimits = handled?.HeldLimits,
            Token = options is { IsForwarded: true } ? null : channel.BeginToken?.Invoke(AdaptedCalls.ScopeOf(options)),
        };
    }
}
