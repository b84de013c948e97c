using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Testing.Hosting;

/// <summary>Makes the start of a host outside a test cluster wait for its <see cref="Arrival"/>.</summary>
/// <param name="services">The host's services.</param>
/// <param name="isStartedElsewhere">Whether other code starts the host, so that only this service can wait.</param>
internal sealed class Introduction(IServiceProvider services, bool isStartedElsewhere) : IHostedService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(2);

    /// <summary>If neither the clock nor the network moves for this long, the news waits for a test's fake clock.</summary>
    private static readonly TimeSpan StandstillLimit = TimeSpan.FromSeconds(1);

    public static async Task WaitAsync(IServiceProvider services, CancellationToken cancellationToken)
    {
        var host = StartedHost.Register(services);
        var network = host.Transport.Network;

        // The clock that the host has chosen for RpcNet. See HostClock.
        var clock = services.GetKeyedService<Tuple<TimeProvider>>("RpcNet")?.Item1 ?? TimeProvider.System;
        var real = ProcessTime.Shared;
        var began = real.GetTimestamp();
        var beganOnClock = clock.GetTimestamp();
        var movedAt = began;
        using var arrival = new Arrival(network, [host]);
        while (real.GetElapsedTime(began) < Arrival.Limit && real.GetElapsedTime(movedAt) < StandstillLimit)
        {
            if (arrival.Advance() || clock.GetElapsedTime(beganOnClock) >= Arrival.Limit)
            {
                return;
            }

            var before = (clock.GetTimestamp(), network.Activity);

            // A test's clock may stand still, or run far ahead of real time.
            await Task.Delay(PollInterval, real, CancellationToken.None).WaitAsync(PollInterval, clock, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (before != (clock.GetTimestamp(), network.Activity))
            {
                movedAt = real.GetTimestamp();
            }
        }
    }

    /// <summary>Lets the application's StartedAsync find the other members. The host isn't ready for calls yet.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (isStartedElsewhere)
        {
            // The host becomes ready in a callback of this event, which can't be awaited. Callbacks run in reverse
            // order, and RpcNet registers its own after this one.
            services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted
                .Register(() => WaitAsync(services, CancellationToken.None).GetAwaiter().GetResult());
        }

        return WaitAsync(services, cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
