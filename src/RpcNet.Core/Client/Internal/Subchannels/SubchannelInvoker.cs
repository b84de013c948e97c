using RpcNet.Diagnostics;

namespace RpcNet.Client.Internal;

/// <summary>
/// Makes RpcNet's own calls to a member, such as those for its load. They don't count as load themselves, and they end as soon as the
/// member is silent or has failed, because their callers ask again.
/// </summary>
internal sealed class SubchannelInvoker(ISubchannel subchannel) : RpcInvoker, ICallOwner
{
    public ConnectionWait ConnectionWait => ConnectionWait.Once;

    public bool SurvivesRefusal => false;

    public bool IsOrphaned => false;

    public bool CanMove() => true;

    public override ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
        RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken) =>
        MeasureAsync(method, () => subchannel.InvokeUnaryAsync(method, request, SetupOf(options), options?.Timeout, cancellationToken));

    public override ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput> input, RpcCallOptions? options, CancellationToken cancellationToken) =>
        MeasureAsync(method, () => subchannel.InvokeClientStreamingAsync(method, request, input, SetupOf(options), cancellationToken));

    public override IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
        RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput>? input, RpcCallOptions? options, CancellationToken cancellationToken)
    {
        var items = subchannel.InvokeStreaming(method, request, input, SetupOf(options), cancellationToken).Select(GetAnswer);
        return RpcTelemetry.IsClientEnabled && subchannel.Telemetry is { } telemetry
            ? telemetry.MeasureStreamAsync(method, items, static (items, _) => items, CancellationToken.None)
            : items;
    }

    private static T GetAnswer<T>(AttemptResult<T> result) => result.Ticket is null ? result.Value : throw SlotTickets.CreateRefusal();

    private static async ValueTask<T> SendAsync<T>(Func<ValueTask<AttemptResult<T>>> send) => GetAnswer(await send().ConfigureAwait(false));

    private ValueTask<T> MeasureAsync<T>(RpcMethod method, Func<ValueTask<AttemptResult<T>>> send) =>
        RpcTelemetry.IsClientEnabled && subchannel.Telemetry is { } telemetry
            ? telemetry.MeasureAsync(method, send, static (send, _) => SendAsync(send))
            : SendAsync(send);

    private CallSetup SetupOf(RpcCallOptions? options) =>
        new(this, CallDeadline.After(options?.Timeout, subchannel.Time), options?.Metadata, Received: null);
}
