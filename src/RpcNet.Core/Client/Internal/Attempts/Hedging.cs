using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Sends a slow call to a second server too.</summary>
internal static class Hedging
{
    /// <summary>The first answer counts, also an error. If a server is unavailable or refuses the call, the call waits for the other.</summary>
    public static async ValueTask<(T Result, ReceivedMetadata? Received)> RunAsync<T>(ClientCall call, Func<Attempt, ValueTask<T>> send, TimeSpan delay)
    {
        var (callerToken, router, history) = (call.CancellationToken, call.Router, call.History);
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(callerToken);
        call.CancellationToken = decided.Token;
        List<Task<(T, ReceivedMetadata?)>> running = [];
        ReceivedMetadata? received = null;
        try
        {
            var first = await call.PickAsync().ConfigureAwait(false);
            running.Add(call.RunAsync(new(first), SendAsync).AsTask());
            if (!await call.WaitAsync(running[0], delay).ConfigureAwait(false) && MayHedge(first.Endpoint))
            {
                history.Attempts++;
                call.MayHaveExecuted = true;
                running.Add(call.RunAsync(PickSecondAsync(first.Endpoint), SendAsync).AsTask());
            }

            var winner = await Task.WhenAny(running).ConfigureAwait(false);
            received = call.Received;
            if (running.Find(r => r != winner) is { } other && !IsAnswer(winner))
            {
                await ((Task)other).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                (winner, received) = (other, call.Received);
            }

            return await winner.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (callerToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(callerToken);
        }
        finally
        {
            await decided.CancelAsync().ConfigureAwait(false);
            await ((Task)Task.WhenAll(running)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            call.Received = received;
        }

        bool MayHedge(RpcEndpoint first)
        {
            if (call.Remaining <= TimeSpan.Zero || !call.HasAttemptsLeft(router) || !router.Picker.HasOtherServer(call))
            {
                return false;
            }

            var isAllowed = router.Budget.TryTake();
            if (!isAllowed)
            {
                router.Recorder.OnRetryRefused(call.Method, first, $"{first.Name} hasn't answered", isHedge: true);
            }

            return isAllowed;
        }

        async ValueTask<Attempt> PickSecondAsync(RpcEndpoint first)
        {
            var second = await call.PickAsync().ConfigureAwait(false);
            router.Recorder.OnHedged(call.Method, first, second.Endpoint, delay);
            call.Span?.OnHedged(second.Endpoint.Address);
            return second;
        }

        async ValueTask<T> SendAsync(Attempt attempt)
        {
            try
            {
                return await send(attempt).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (call.IsCancelled && !callerToken.IsCancellationRequested)
            {
                // The other server was faster. The time without a response still counts as a measurement of this one.
                router.Recorder.OnAnswer(call, attempt);
                throw;
            }
        }
    }

    private static bool IsAnswer(Task outcome) => outcome.Exception?.InnerException is not RpcFaultException fault
        || fault is { ErrorName: not null } or { ValidationErrors.Count: > 0 }
        || (fault.MayHaveExecuted && fault.Status != RpcStatusCode.Unavailable);
}
