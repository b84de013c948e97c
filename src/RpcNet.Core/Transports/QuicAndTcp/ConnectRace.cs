namespace RpcNet.Transports.QuicAndTcp;

/// <summary>Connects by two engines and takes the first connection.</summary>
/// <param name="first">The engine that starts at once.</param>
/// <param name="second">The engine that starts after the head start, or when the first one has failed.</param>
/// <param name="quic">The one of the two that uses QUIC.</param>
/// <param name="headStart">How long the first one has to itself.</param>
/// <param name="time">The clock.</param>
internal sealed class ConnectRace(ITransport first, ITransport second, ITransport quic, TimeSpan headStart, TimeProvider time)
{
    /// <summary>Why the first engine wasn't alone: its error, or <see cref="TransportError.HandshakeTimeout"/> if it has only been slow.</summary>
    public TransportException? FirstFailure { get; private set; }

    /// <returns>The connection and its engine.</returns>
    /// <exception cref="TransportException">
    /// Neither engine has connected. The error is that of the engine that got further, and the message says what each one met.
    /// </exception>
    public async Task<(ITransportConnection Connection, ITransport Engine)> RunAsync(TransportConnectOptions options, CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var start = time.GetTimestamp();
        var favourite = StartAsync(first, options, stop.Token);
        if (await HasEndedAsync(favourite, headStart, cancellationToken).ConfigureAwait(false) && (favourite.IsCompletedSuccessfully || IsAnswer(favourite)))
        {
            return (await favourite.ConfigureAwait(false), first);
        }

        FirstFailure = favourite.Exception?.InnerException as TransportException
            ?? new TransportException(TransportError.HandshakeTimeout, $"{first.Name} has had no answer for {headStart.TotalMilliseconds:0} ms.");
        var other = StartAsync(second, options, stop.Token);
        var winner = await Task.WhenAny(favourite, other).ConfigureAwait(false);
        if (!winner.IsCompletedSuccessfully && !IsAnswer(winner))
        {
            var last = winner == favourite ? other : favourite;

            // A refusal says more than a timeout, so it's reported before the caller gives up.
            var left = TimeSpan.FromTicks(Math.Max(0, ((0.8 * options.AnswerTimeout) - time.GetElapsedTime(start)).Ticks));
            await HasEndedAsync(last, IsRefusal(winner) ? left : Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
            winner = last.IsCompletedSuccessfully || IsAnswer(last) ? last
                : IsRefusal(other) && !IsRefusal(favourite) ? other
                : favourite;
        }

        var failure = winner.IsCompletedSuccessfully || IsAnswer(winner) ? null : DescribeBoth(winner, favourite, other);
        await stop.CancelAsync().ConfigureAwait(false);
        _ = HostAddresses.DiscardAsync(winner == favourite ? other : favourite);
        if (cancellationToken.IsCancellationRequested)
        {
            _ = HostAddresses.DiscardAsync(winner);
            throw new OperationCanceledException(cancellationToken);
        }

        if (failure is not null)
        {
            throw failure;
        }

        return (await winner.ConfigureAwait(false), winner == favourite ? first : second);
    }

    /// <returns>Null if the winner's exception is no failure of its engine.</returns>
    private TransportException? DescribeBoth(Task winner, Task favourite, Task other)
    {
        if (winner.Exception?.InnerException is not TransportException cause)
        {
            return null;
        }

        var (ofFirst, ofSecond) = (Describe(first, favourite), Describe(second, other));
        var message = winner == favourite ? $"{ofFirst} {ofSecond}" : $"{ofSecond} {ofFirst}";
        return new TransportException(cause.Error, message, cause.ApplicationErrorCode, cause)
        {
            IsBeforeProtocolChoice = cause.IsBeforeProtocolChoice,
        };
    }

    private string Describe(ITransport engine, Task connecting) =>
        $"By {(engine == quic ? "QUIC (UDP)" : "TCP")}: {connecting.Exception?.InnerException?.Message.TrimEnd('.') ?? "No answer"}.";

    /// <summary>
    /// Whether the other engine would only hear the same. The UDP and TCP ports of one number can belong to different programs, so a refusal
    /// counts only if it comes from a server with our application protocol.
    /// </summary>
    private static bool IsAnswer(Task<ITransportConnection> connecting) =>
        connecting.Exception?.InnerException is TransportException { Error: TransportError.HostNotFound }
            or TransportException { Error: TransportError.AuthenticationFailed, IsBeforeProtocolChoice: false };

    /// <summary>Whether some program has answered, and the handshake with it failed.</summary>
    private static bool IsRefusal(Task<ITransportConnection> connecting) =>
        connecting.Exception?.InnerException is TransportException
        {
            Error: TransportError.AuthenticationFailed or TransportError.ApplicationProtocolMismatch
        };

    /// <summary>An engine that throws at once has failed like any other.</summary>
    private static async Task<ITransportConnection> StartAsync(ITransport engine, TransportConnectOptions options, CancellationToken cancellationToken) =>
        await engine.ConnectAsync(options, cancellationToken).ConfigureAwait(false);

    private async Task<bool> HasEndedAsync(Task<ITransportConnection> connecting, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAny(connecting, Task.Delay(limit, time, ended.Token)).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
        return connecting.IsCompleted;
    }
}
