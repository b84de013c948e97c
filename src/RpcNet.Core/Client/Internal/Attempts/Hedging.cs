using RpcNet.Balancing;

namespace RpcNet.Client.Internal;

/// <summary>Races two runs of the <see cref="AttemptLoop"/>, so that a slow call goes to a second server too.</summary>
internal static class Hedging
{
    public static async ValueTask<RunOutcome<T>> RunAsync<T>(ClientCall call, SendAttempt<T> send, TimeSpan delay)
    {
        var callerToken = call.CancellationToken;
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(callerToken);
        call.CancellationToken = decided.Token;

        // Continues inline, because only this method waits for it.
        var firstServer = new TaskCompletionSource<RpcEndpoint>();
        RpcEndpoint? unreported = null;
        var first = call.Loop.RunAsync(SendAsync, call.Pick([]), onSending: server => firstServer.TrySetResult(server)).AsTask();
        var second = first;
        try
        {
            await Task.WhenAny(first, firstServer.Task).ConfigureAwait(false);
            await call.WaitAsync(first, delay).ConfigureAwait(false);
            unreported = first.IsCompleted ? null : await firstServer.Task.ConfigureAwait(false);
            var isHedged = unreported is not null && call.Loop.TryStartHedge(unreported);
            second = isHedged ? call.Loop.RunAsync(SendHedgeAsync, call.Loop.Pick()).AsTask() : first;

            var winner = await Task.WhenAny(first, second).ConfigureAwait(false);
            var outcome = await winner.ConfigureAwait(false);
            var isFinal = outcome.Fault is null || Failover.EndsHedgedCall(outcome.Fault);
            return isFinal ? outcome : await (winner == first ? second : first).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (callerToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(callerToken);
        }
        finally
        {
            // Not CancelAsync, which needs the thread pool: the deadline must end the call without it.
            decided.Cancel();
            await Task.WhenAll((Task)first, second).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        ValueTask<AttemptResult<T>> SendHedgeAsync(Attempt attempt)
        {
            if (unreported is not null)
            {
                call.Channel.Recorder.OnHedged(call, unreported, attempt.Endpoint, delay);
                unreported = null;
            }

            return SendAsync(attempt);
        }

        async ValueTask<AttemptResult<T>> SendAsync(Attempt attempt)
        {
            try
            {
                return await send(attempt).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (decided.IsCancellationRequested && !callerToken.IsCancellationRequested)
            {
                // The other server was faster. The time without a response still counts as a measurement of this one.
                call.Channel.Recorder.OnAnswer(call, attempt);
                throw;
            }
        }
    }
}
