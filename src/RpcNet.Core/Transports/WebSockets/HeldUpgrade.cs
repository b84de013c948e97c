namespace RpcNet.Transports;

/// <summary>Waits for an upgrade that an ingress holds, and meanwhile dials again with growing pauses.</summary>
/// <remarks>
/// An ingress holds an upgrade while an instance starts, and then waiting is right. It also holds one that it gave to a
/// frozen instance, and then a new request can reach another instance. A client can't tell the two apart, so it does both.
/// </remarks>
internal static class HeldUpgrade
{
    /// <summary>With the default ConnectTimeout, they start after 5, 15 and 35 s.</summary>
    private const int MaxFurtherDials = 3;

    /// <summary>Returns the first connection of any dial, or throws the failure of the first dial.</summary>
    public static async Task<ITransportConnection> ConnectAsync(
        Func<WebSocketDial> create, TimeSpan firstPause, TimeProvider time, CancellationToken cancellationToken)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pause = Task.Delay(firstPause, time, decided.Token);
        var dial = create();
        var first = dial.ConnectAsync(decided.Token);
        List<Task<ITransportConnection>> dials = [first];
        for (var round = 1; round <= MaxFurtherDials; round++)
        {
            await WaitForOutcomeAsync(dials, pause).ConfigureAwait(false);
            if (HasOutcome(dials) || pause.IsCanceled)
            {
                break;
            }

            pause = Task.Delay(firstPause * (1 << round), time, decided.Token);
            if (dial.IsUpgradePending)
            {
                dials.Add(create().ConnectAsync(decided.Token));
            }
        }

        await WaitForOutcomeAsync(dials, until: first).ConfigureAwait(false);
        var winner = dials.Find(static d => d.IsCompletedSuccessfully) ?? first;
        await decided.CancelAsync().ConfigureAwait(false);
        foreach (var loser in dials.Where(d => d != winner))
        {
            _ = HostAddresses.DiscardAsync(loser);
        }

        if (!winner.IsCompletedSuccessfully && cancellationToken.IsCancellationRequested)
        {
            _ = HostAddresses.DiscardAsync(winner);
            throw new OperationCanceledException(cancellationToken);
        }

        return await winner.ConfigureAwait(false);
    }

    private static bool HasOutcome(List<Task<ITransportConnection>> dials) =>
        dials[0].IsCompleted || dials.Exists(static d => d.IsCompletedSuccessfully);

    private static async Task WaitForOutcomeAsync(List<Task<ITransportConnection>> dials, Task until)
    {
        List<Task> watched = [until, .. dials];
        while (!until.IsCompleted && !HasOutcome(dials))
        {
            watched.Remove(await Task.WhenAny(watched).ConfigureAwait(false));
        }
    }
}
