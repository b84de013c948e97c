using System.Runtime.CompilerServices;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Logging;
using RpcNet.AI.Models;

namespace RpcNet.AI.Failures;

/// <summary>Makes every call to one model. It turns failures into <see cref="ModelException"/>, and keeps the pauses that the model's server asks for.</summary>
/// <param name="name">The model's name.</param>
/// <param name="isPlain">See <see cref="Providers.IsPlain"/>.</param>
/// <param name="logger">Gets the failures.</param>
/// <param name="time">The clock.</param>
internal sealed class ModelRunner(string name, bool isPlain, ILogger logger, TimeProvider time)
{
    private volatile Pause? _pause;
    private bool _hasWarnedOfEnds;
    private bool _hasCheckedWatch;

    public bool IsPlain => isPlain;

    /// <inheritdoc cref="Providers.KeepsUpdates"/>
    public bool KeepsUpdates { get; private init; }

    /// <summary>Creates the runner for a chat client or an embedding generator.</summary>
    public static ModelRunner Create(string name, object client, ILogger logger, TimeProvider time)
    {
        if (!Providers.CanUnwrap)
        {
            AILog.MiddlewareUnknown(logger, name, typeof(IChatClient).Assembly.GetName().Version);
        }

        return new(name, Providers.IsPlain(client), logger, time) { KeepsUpdates = Providers.KeepsUpdates(client) };
    }

    /// <summary>Warns once that no update of an answer has shown whether it's whole.</summary>
    public void ReportUnknownEnd()
    {
        var hasWarned = Interlocked.Exchange(ref _hasWarnedOfEnds, true);
        if (!hasWarned)
        {
            AILog.EndUnknown(logger, name);
        }
    }

    /// <param name="start">Calls the model.</param>
    /// <param name="interrupts">When to end the retries of a plain client.</param>
    /// <param name="cancellationToken">Stops the model.</param>
    /// <exception cref="ModelException">The model has failed.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> start, Interrupt interrupts, CancellationToken cancellationToken)
    {
        using var watch = Begin(interrupts, cancellationToken);
        try
        {
            watch.Enter();
            var result = await start(watch.Token).ConfigureAwait(false);
            CheckWatch(watch);
            return result;
        }
        catch (Exception e) when (e is not RpcFaultException && !cancellationToken.IsCancellationRequested)
        {
            throw Classify(e, watch);
        }
    }

    /// <inheritdoc cref="RunAsync"/>
    public async IAsyncEnumerable<T> StreamAsync<T>(
        Func<CancellationToken, IAsyncEnumerable<T>> start, Interrupt interrupts, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var watch = Begin(interrupts, cancellationToken);
        IAsyncEnumerator<T>? items = null;
        try
        {
            while (true)
            {
                try
                {
                    watch.Enter();
                    items ??= start(watch.Token).GetAsyncEnumerator(watch.Token);
                    if (!await items.MoveNextAsync().ConfigureAwait(false))
                    {
                        // Some models end their stream without an error when they're cancelled.
                        watch.Token.ThrowIfCancellationRequested();
                        CheckWatch(watch);
                        yield break;
                    }
                }
                catch (Exception e) when (e is not RpcFaultException && !cancellationToken.IsCancellationRequested)
                {
                    throw Classify(e, watch);
                }

                yield return items.Current;
            }
        }
        finally
        {
            if (items is not null)
            {
                await items.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    /// <summary>Logs a failure, and returns its fault. The caller gets the model's text only if the server has detailed errors.</summary>
    public RpcFaultException Report(ModelException failure)
    {
        if (failure is not { InnerException: null, Response.RetryAfter: not null })
        {
            AILog.ModelFailed(logger, name, failure.Status, failure.Message, failure.InnerException);
        }

        var message = $"The model '{name}' failed: {failure.Message}";
        var answer = failure.Response is { } response ? $" with HTTP {response.Status}" : "";
        return PublicFaults.CreateLogged(
            failure.Status,
            message,
            publicMessage: failure.HasOwnMessage ? message : $"The model '{name}' failed{answer}. {PublicFaults.SeeLog}",
            failure.InnerException,

            // A model that refuses a request for lack of room hasn't run it.
            mayHaveExecuted: failure.Status != RpcStatusCode.ResourceExhausted,
            ModelRetries.Trailers(failure.Remedy, failure.Response?.RetryAfter));
    }

    private static ModelException Paused(HttpOutcome response, Exception? cause) => ModelErrors.Of(
        response,
        $"Its server answered HTTP {response.Status}, and takes requests again in {Math.Ceiling(response.RetryAfter!.Value.TotalSeconds):0} s.",
        cause,
        isOwnMessage: true);

    private HttpWatch Begin(Interrupt interrupts, CancellationToken cancellationToken) =>
        _pause is { } pause && pause.Response.RetryAfter - time.GetElapsedTime(pause.Since) is { Ticks: > 0 } rest
            ? throw Paused(new HttpOutcome(pause.Response.Status, rest), cause: null)
            : new HttpWatch(isPlain ? interrupts : Interrupt.Never, time, cancellationToken);

    /// <summary>Checks at the first answer that the watch works.</summary>
    /// <remarks>Only a request shows that, since it depends on the client's handler.</remarks>
    private void CheckWatch(HttpWatch watch)
    {
        var isFirst = !Interlocked.Exchange(ref _hasCheckedWatch, true);
        if (isFirst && isPlain && watch.Last is null)
        {
            AILog.ResponsesUnseen(logger, name);
        }
    }

    private ModelException Classify(Exception exception, HttpWatch watch)
    {
        var failure = watch is { HasEnded: true, Last: { } last } ? Paused(last, exception) : ModelErrors.Classify(exception, watch.Last, isPlain, time);
        if (failure is { Remedy: Remedy.Elsewhere or Remedy.Again, Response: { RetryAfter: not null } response })
        {
            _pause = new Pause(response, time.GetTimestamp());
        }

        return failure;
    }

    private sealed record Pause(HttpOutcome Response, long Since);
}
