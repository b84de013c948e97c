using System.Runtime.CompilerServices;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>Calls that run for longer than their credentials are valid.</summary>
public sealed class ExpirationTests
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromMilliseconds(100);

    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory(Timeout = 60_000)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Call_OfEveryKind_EndsIfTheServerSaysSo(bool closes, bool observesCancellation)
    {
        var service = new Waiting(observesCancellation);
        await using var host = await StartAsync(closes, rpc => rpc.AddService<Places.IWork>(service));
        var expiring = CallAsync(host, _time.GetUtcNow() + Lifetime);
        var lasting = CallAsync(host, DateTimeOffset.MaxValue);
        await Eventually.True(() => service.Started == 8, "the handlers run");
        _time.Advance(Lifetime);
        if (closes && observesCancellation)
        {
            await expiring;
        }

        service.Released.SetResult();
        var expected = closes ? RpcStatusCode.Unauthenticated : RpcStatusCode.Ok;
        Assert.All(await expiring, status => Assert.Equal(expected, status));
        Assert.All(await lasting, static status => Assert.Equal(RpcStatusCode.Ok, status));
        Assert.Equal(closes ? 2 : 4, service.Received);

        Assert.All(await CallAsync(host, _time.GetUtcNow()), status => Assert.Equal(expected, status));
        Assert.Equal(closes ? 8 : 12, service.Started);
    }

    [Fact(Timeout = 60_000)]
    public async Task Stream_ThatTheClientDoesNotRead_Ends()
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await StartAsync(closes: true, rpc => rpc.AddService<IDownloads>(new Endless(ended)));
        await using var items = host.CreateClient<IDownloads>(Until(_time.GetUtcNow() + Lifetime)).ReadAsync(Token).GetAsyncEnumerator(Token);
        Assert.True(await items.MoveNextAsync());
        await host.Network.WaitForIdleAsync(Token);
        _time.Advance(Lifetime);
        await ended.Task.WaitAsync(Token);
        var e = await Assert.ThrowsAsync<RpcFaultException>(async () =>
        {
            while (await items.MoveNextAsync())
            {
            }
        });
        Assert.Equal(RpcStatusCode.Unauthenticated, e.Status);
    }

    private static RpcCallOptions Until(DateTimeOffset expires) => new() { Metadata = new RpcMetadata { { "expires", $"{expires:O}" } } };

    private static Task<RpcStatusCode[]> CallAsync(RpcTestHost host, DateTimeOffset expires)
    {
        var client = host.CreateClient<Places.IWork>(Until(expires));
        return Task.WhenAll(
            SecuredHost.StatusAsync(client.UnaryAsync(Token)),
            SecuredHost.StatusAsync(client.UploadAsync(Places.One, Token)),
            SecuredHost.StatusAsync(client.DownloadAsync(Token).FirstAsync(Token)),
            SecuredHost.StatusAsync(client.ExchangeAsync(Places.One, Token).FirstAsync(Token)));
    }

    private Task<RpcTestHost> StartAsync(bool closes, Action<IRpcNetBuilder> serve) => RpcTestHost.StartAsync(
        builder => serve(builder.Services.AddSingleton<IRpcAuthenticator, Expiring>().AddRpcNet(Places.SetApartTheClasses)),
        new RpcTestHostOptions { Time = _time, Settings = { ["RpcNet:Authorization:CloseOnAuthenticationExpiration"] = $"{closes}" } },
        Token);

    [RpcService("test.v1.Downloads")]
    public interface IDownloads
    {
        IAsyncEnumerable<byte[]> ReadAsync(CancellationToken token);
    }

    private sealed class Endless(TaskCompletionSource ended) : IDownloads
    {
        public IAsyncEnumerable<byte[]> ReadAsync(CancellationToken token) => Read().ToAsyncEnumerable();

        private IEnumerable<byte[]> Read()
        {
            try
            {
                while (true)
                {
                    yield return new byte[1 << 20];
                }
            }
            finally
            {
                ended.SetResult();
            }
        }
    }

    private sealed class Expiring : IRpcAuthenticator
    {
        public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context) => new(
            RpcAuthenticationResult.Success(new ClaimsPrincipal(new ClaimsIdentity("Key"))) with
            {
                Expires = DateTimeOffset.Parse(context.RequestMetadata["expires"]!, System.Globalization.CultureInfo.InvariantCulture),
            });
    }

    [Microsoft.AspNetCore.Authorization.Authorize]
    private sealed class Waiting(bool observesCancellation) : Places.IWork
    {
        private int _started;
        private int _received;

        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Started => Volatile.Read(ref _started);

        public int Received => Volatile.Read(ref _received);

        public ValueTask<int> UnaryAsync(CancellationToken token) => UploadAsync(AsyncEnumerable.Empty<int>(), token);

        public async ValueTask<int> UploadAsync(IAsyncEnumerable<int> items, CancellationToken token)
        {
            Interlocked.Increment(ref _started);
            await Released.Task.WaitAsync(observesCancellation ? token : CancellationToken.None);
            return Interlocked.Add(ref _received, await items.CountAsync(CancellationToken.None));
        }

        public IAsyncEnumerable<int> DownloadAsync(CancellationToken token) => ExchangeAsync(AsyncEnumerable.Empty<int>(), token);

        public async IAsyncEnumerable<int> ExchangeAsync(IAsyncEnumerable<int> items, [EnumeratorCancellation] CancellationToken token)
        {
            yield return await UploadAsync(items, token);
        }
    }
}
