using RpcNet.Transports.Ngtcp2.Internal.Native;

namespace RpcNet.Transports.Ngtcp2.Internal.Connections;

/// <summary>
/// Ends a connection: at the application's request, after an error, or because the peer did. It tells the peer, keeps the reason, and
/// completes what the application waits for. Owned by <see cref="Connection"/>; I/O thread only, unless a member says otherwise.
/// </summary>
internal sealed unsafe class ConnectionCloser(Connection connection)
{
    private readonly TaskCompletionSource<TransportException> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _closeSent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TransportException? _reason;
    private Request? _request;
    private ClosePacket? _packet;

    private sealed record Request(long Code);

    /// <summary>Why the connection ended; null while it hasn't. Any thread.</summary>
    public TransportException? Reason => _reason;

    /// <summary>Completes with <see cref="Reason"/>. Any thread.</summary>
    public Task<TransportException> Closed => _closed.Task;

    /// <summary>Whether the application has asked for the end. Any thread.</summary>
    public bool IsRequested => _request is not null;

    /// <summary>Asks for the end with an application's code, and waits until the peer was told. Any thread.</summary>
    public ValueTask RequestAsync(long code, CancellationToken cancellationToken)
    {
        ErrorCodes.ThrowIfInvalid(code);
        if (Interlocked.CompareExchange(ref _request, new Request(code), null) is null)
        {
            connection.RequestAttention();
        }

        return new ValueTask(_closeSent.Task.WaitAsync(cancellationToken));
    }

    /// <summary>Closes the connection if the application has asked for it.</summary>
    public bool ProcessRequest()
    {
        if (_request is not { } request)
        {
            return false;
        }

        CloseWithApplicationCode(Failures.Disposed("The connection"), request.Code);
        return true;
    }

    public void CloseWithApplicationCode(TransportException reason, long code)
    {
        NgConnectionCloseError error;
        NgApi.CloseErrorSetApplication(&error, (ulong)code, null, 0);
        Close(reason, &error);
    }

    /// <param name="reason">What the application is told.</param>
    /// <param name="code">A transport error code (RFC 9000 section 20.1).</param>
    public void CloseWithTransportCode(TransportException reason, ulong code)
    {
        NgConnectionCloseError error;
        NgApi.CloseErrorSetTransport(&error, code, null, 0);
        Close(reason, &error);
    }

    /// <param name="reason">What the application is told.</param>
    /// <param name="alert">A TLS alert (RFC 8446 section 6).</param>
    public void CloseWithAlert(TransportException reason, byte alert)
    {
        NgConnectionCloseError error;
        NgApi.CloseErrorSetTlsAlert(&error, alert, null, 0);
        Close(reason, &error);
    }

    /// <param name="reason">What the application is told.</param>
    /// <param name="result">An error of libngtcp2, which says what the peer is told.</param>
    public void CloseWithLibraryError(TransportException reason, int result)
    {
        NgConnectionCloseError error;
        NgApi.CloseErrorSetLibrary(&error, result, null, 0);
        Close(reason, &error);
    }

    /// <summary>Ends the connection without telling the peer, and frees it.</summary>
    public void EndSilently(TransportException reason)
    {
        Finish(reason);
        connection.Free();
    }

    /// <summary>Ends and frees the connection for lack of memory. If that throws, it can be repeated.</summary>
    public void Abort(OutOfMemoryException cause)
    {
        var reason = new TransportException(
            TransportError.Internal, "This process has no memory for the connection.", innerException: cause);
        CloseWithTransportCode(reason, QuicError.InternalError);
        EndSilently(reason);
    }

    /// <summary>Ends the connection as libngtcp2's result of reading a packet requires.</summary>
    public void OnReadFailed(int result)
    {
        switch (result)
        {
            case NgError.DiscardPacket:
                return;
            case NgError.Draining:
                Finish(Failures.FromPeerClose(NgApi.GetCloseError(connection.Native.Handle), connection.IsReset, connection.IsEstablished));
                connection.EnterFinalPeriod(ConnectionState.Draining);
                return;
            case NgError.DropConnection or NgError.Retry or NgError.RecvVersionNegotiation:
                EndSilently(Failures.FromLibrary(result, connection.IsEstablished));
                return;
            case NgError.Crypto:
                var alert = connection.Handshake.LacksParameters
                    ? QuicError.AlertMissingExtension
                    : NgApi.GetTlsAlert(connection.Native.Handle);
                var failure = Failures.FromAlert(alert, byPeer: false);
                if (connection.Handshake.Refusal is { } refusal)
                {
                    failure = new TransportException(failure.Error, $"{failure.Message} {refusal}");
                }

                CloseWithAlert(failure, alert);
                return;
            default:
                CloseWithLibraryError(FromLibrary(result), result);
                return;
        }
    }

    /// <summary>Ends the connection as libngtcp2's result of writing a packet requires.</summary>
    public void OnWriteFailed(int result)
    {
        switch (result)
        {
            case NgError.Closing or NgError.Draining:
                return;
            case NgError.Crypto:
                var alert = NgApi.GetTlsAlert(connection.Native.Handle);
                CloseWithAlert(Failures.FromAlert(alert, byPeer: false), alert);
                return;
            default:
                CloseWithLibraryError(FromLibrary(result), result);
                return;
        }
    }

    /// <summary>A packet arrived after this side closed the connection.</summary>
    public void OnLatePacket() => _packet!.OnLatePacket();

    private void Close(TransportException reason, NgConnectionCloseError* error)
    {
        connection.Loop.AssertOwned();
        if (!connection.IsLive)
        {
            return;
        }

        _packet = ClosePacket.Write(connection, error);
        if (_packet is null)
        {
            EndSilently(reason);
            return;
        }

        connection.EnterFinalPeriod(ConnectionState.Closing);
        _packet.Send();
        Finish(reason);
    }

    private TransportException FromLibrary(int result)
    {
        if (result != NgError.CallbackFailure || connection.Native.CallbackFailure is not { } cause)
        {
            return Failures.FromLibrary(result, connection.IsEstablished);
        }

        Ngtcp2Log.CallbackFailed(connection.Loop.Logger, cause);
        return new TransportException(TransportError.Internal, $"A callback of the engine failed: {cause.Message}", innerException: cause);
    }

    private void Finish(TransportException reason)
    {
        if (!Closed.IsCompleted)
        {
            _reason ??= reason;
            connection.OnFinished(_reason);
            _closed.TrySetResult(_reason);

            // A connection that ends by itself has nothing left to tell the peer at a later request.
            _closeSent.TrySetResult();
        }
    }
}
