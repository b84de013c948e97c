using System.Runtime.ExceptionServices;
using RpcNet.Framing;
using RpcNet.Queues;

namespace RpcNet.Client.Internal;

/// <summary>
/// The bearer token of one call, which is all that can differ between its attempts. Each attempt first sends the token with which
/// the call began, because that one is certain to name the caller. Only a rejection leads to a new one.
/// </summary>
/// <remarks>Immutable, so the two runs of a hedged call can share it.</remarks>
/// <param name="own">The call's metadata without the token.</param>
internal sealed class AttemptCredentials(ClientCall call, ICallToken source, RpcMetadata? own, string token)
{
    private const string Key = "authorization";

    /// <summary>A token that is rejected sooner, at the call's first attempt, is wrong and not just old.</summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromSeconds(1);

    private readonly ExecutionContext? _flow = ExecutionContext.Capture();

    public RpcMetadata Metadata { get; } = AddToken(own, token);

    /// <summary>Whether a rejection can mean that the token has expired since the call began.</summary>
    public bool MayBeOld => call.Age >= ShortWait;

    public static bool AreIn(RpcMetadata? metadata) => metadata?.TryGet(Key, out _) == true;

    public static bool AreRejectedBy(RpcFaultException fault) =>
        fault is { Status: RpcStatusCode.Unauthenticated, MayHaveExecuted: false, Origin: FaultOrigin.Server };

    /// <summary>Gets a call's token. Returns null if its metadata has credentials already.</summary>
    public static async ValueTask<AttemptCredentials?> FetchAsync(ClientCall call, ICallToken source, RpcMetadata? own)
    {
        if (AreIn(own))
        {
            return null;
        }

        var token = await WaitAsync(call, source.GetAsync(call.CancellationToken)).ConfigureAwait(false);
        return new AttemptCredentials(call, source, own, token);
    }

    /// <summary>Sends an attempt, with the credentials that the call has.</summary>
    public static ValueTask<AttemptResult<T>> SendAsync<T>(ClientCall call, in Attempt attempt, SendAttempt<T> send) =>
        call.Credentials is { } credentials ? credentials.SendOrRenewAsync(attempt, send) : send(WithPass(call, attempt));

    public void OnFault(RpcFaultException? fault)
    {
        if (fault is { Status: RpcStatusCode.Unauthenticated })
        {
            source.OnRejected();
        }
    }

    /// <summary>At the server where the call has joined its line, the pass stands in for a token that has expired since.</summary>
    private static Attempt WithPass(ClientCall call, in Attempt attempt) =>
        attempt with { Caller = call.Joined?.TermsFor(attempt.Endpoint, usesPass: true, mayRenew: false) };

    private static RpcMetadata AddToken(RpcMetadata? own, string token)
    {
        var metadata = new RpcMetadata();
        metadata.AddAll(own ?? RpcMetadata.Empty);
        metadata.Add(Key, token);
        return metadata;
    }

    private static async ValueTask<T> WaitAsync<T>(ClientCall call, ValueTask<T> fetching)
    {
        if (fetching.IsCompleted)
        {
            return await fetching.ConfigureAwait(false);
        }

        var task = fetching.AsTask();
        await call.WaitAsync(task, limit: null).ConfigureAwait(false);
        return task.IsCompleted
            ? await task.ConfigureAwait(false)
            : throw Faults.DeadlineExceeded(call.Method, mayHaveExecuted: false, "waiting for its token", cause: null);
    }

    private async ValueTask<AttemptResult<T>> SendOrRenewAsync<T>(Attempt attempt, SendAttempt<T> send)
    {
        var isLater = call.Attempts > 1;
        var hasPass = call.Joined?.HasPassFor(attempt.Endpoint) == true;
        RpcFaultException rejection;
        try
        {
            return await send(WithoutPass(attempt, mayRenew: isLater)).ConfigureAwait(false);
        }
        catch (RpcFaultException e) when (MaySendAgain(e) && (isLater || MayBeOld))
        {
            rejection = e;
        }

        if (await RenewAsync().ConfigureAwait(false) is { } renewed)
        {
            try
            {
                attempt.Received?.Clear();
                return await send(WithoutPass(attempt, mayRenew: hasPass) with { Metadata = renewed }).ConfigureAwait(false);
            }
            catch (RpcFaultException e) when (hasPass && MaySendAgain(e))
            {
                // The new token names another user.
            }
        }

        if (!hasPass)
        {
            DropOffer(attempt);
            ExceptionDispatchInfo.Throw(rejection);
        }

        attempt.Received?.Clear();
        return await send(WithPass(call, attempt)).ConfigureAwait(false);
    }

    private bool MaySendAgain(RpcFaultException fault) => AreRejectedBy(fault) && !call.IsBound;

    private Attempt WithoutPass(in Attempt attempt, bool mayRenew) => attempt with
    {
        Caller = call.Joined?.TermsFor(attempt.Endpoint, usesPass: false, mayRenew) ?? CallerTerms.None with { MayRenew = mayRenew },
    };

    /// <summary>The server would keep the slot for a renewal.</summary>
    private void DropOffer(in Attempt attempt)
    {
        if (attempt.Slot is { Ticket: < SlotTickets.None and var offer })
        {
            call.Channel.SlotLines.Drop(attempt.Endpoint, offer);
        }
    }

    /// <summary>Returns the metadata with a new token; null if there's none. The caller then learns of the rejection.</summary>
    private async ValueTask<RpcMetadata?> RenewAsync()
    {
        // A response stream can be read on in a flow that has other ambient values.
        if (_flow is not null)
        {
            ExecutionContext.Restore(_flow);
        }

        try
        {
            // Every server checks the user of a call that has joined a line with a token.
            var renewed = call.Joined is null
                ? await WaitAsync(call, source.RenewAsync(call.CancellationToken)).ConfigureAwait(false)
                : await WaitAsync(call, source.GetUncheckedAsync(call.CancellationToken)).ConfigureAwait(false);
            return renewed is null || renewed == token ? null : AddToken(own, renewed);
        }
        catch (Exception e) when (!call.CancellationToken.IsCancellationRequested && !e.IsOutOfMemory())
        {
            return null;
        }
    }
}
