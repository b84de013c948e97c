using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Client;
using RpcNet.Core.Tests.Support;
using RpcNet.Resolvers;

namespace RpcNet.Core.Tests.Resolvers;

public sealed class StoppedResolverTests
{
    [Fact]
    public async Task Resolver_ThatFailsBecauseItsChannelIsDisposed_CausesNoWarning()
    {
        var log = new LogRecorder();
        await using var fixture = await RpcFixture.StartAsync(loggers: log);
        var target = new RpcTarget("probe", new Resolver(new ResolvedEndpoint("one", fixture.EndPoint)));
        var channel = fixture.CreateChannel(options => new RpcChannelOptions { Target = target, Tls = options.Tls });
        Assert.Equal(3, await Eventually.Soon(channel.CreateClient<IProbe>().AddAsync(1, 2)));

        await channel.DisposeAsync();

        Assert.DoesNotContain(log.Entries, static entry => entry.Level >= LogLevel.Warning);
    }

    private sealed class Resolver(ResolvedEndpoint server) : IRpcResolver
    {
        public async IAsyncEnumerable<IReadOnlyList<ResolvedEndpoint>> ResolveAsync(
            Func<string, bool> isConnected, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            yield return [server];
            await Task.Delay(Timeout.Infinite, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new IOException("The watch was closed.");
        }
    }
}
