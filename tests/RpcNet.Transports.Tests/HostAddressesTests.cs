using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Time.Testing;

namespace RpcNet.Transports.Tests;

public sealed class HostAddressesTests
{
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<(string Address, TaskCompletionSource<ITransportConnection> Result)> _attempts = [];

    [Fact]
    public async Task Connect_AllAddressesAreSilent_TriesThemSideBySideWithAlternatingFamilies()
    {
        using var stop = new CancellationTokenSource();
        var connecting = ConnectAsync(["fd00::1", "fd00::2", "10.0.0.1"], stop.Token);
        Assert.Single(_attempts);

        await AdvanceUntilAsync(attempts: 3);
        await stop.CancelAsync();

        Assert.Equal(["fd00::1", "10.0.0.1", "fd00::2"], _attempts.Select(static attempt => attempt.Address));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Eventually.Soon(connecting));
        await Eventually.True(() => _attempts.All(static attempt => attempt.Result.Task.IsCanceled));
    }

    [Fact]
    public async Task Connect_OneIsSilentAndOneRefuses_RetriesTheSecondAndReportsItsReason()
    {
        var connecting = ConnectAsync(["10.0.0.1", "10.0.0.2"], TestContext.Current.CancellationToken);
        await AdvanceUntilAsync(attempts: 2);

        _attempts.Last().Result.SetException(new TransportException(TransportError.ConnectionRefused, "status 503."));
        await AdvanceUntilAsync(attempts: 3);
        _attempts.First().Result.SetException(new TransportException(TransportError.HandshakeTimeout, "no answer."));

        var failure = await Assert.ThrowsAsync<TransportException>(() => Eventually.Soon(connecting));
        Assert.Equal("10.0.0.2", _attempts.Last().Address);
        Assert.Equal("status 503 (at 10.0.0.2:80); no answer (at 10.0.0.1:80).", failure.Message);
    }

    private Task AdvanceUntilAsync(int attempts) => Eventually.True(() =>
    {
        _time.Advance(AttemptDelay);
        return _attempts.Count >= attempts;
    });

    private Task<ITransportConnection> ConnectAsync(string[] addresses, CancellationToken cancellationToken) =>
        HostAddresses.ConnectAsync("shop", [.. addresses.Select(IPAddress.Parse)], 80, Record, _time, cancellationToken).AsTask();

    private ValueTask<ITransportConnection> Record(IPEndPoint target, CancellationToken cancellationToken)
    {
        var result = new TaskCompletionSource<ITransportConnection>(TaskCreationOptions.RunContinuationsAsynchronously);
        cancellationToken.Register(() => result.TrySetCanceled(cancellationToken));
        _attempts.Enqueue((target.Address.ToString(), result));
        return new(result.Task);
    }
}
