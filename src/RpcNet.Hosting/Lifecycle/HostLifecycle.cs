using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Certificates;
using RpcNet.Hosting.Server;
using RpcNet.Lifetime;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>Starts and stops all parts of RpcNet around the application's hosted services.</summary>
/// <remarks>
/// This is RpcNet's only hosted service, and it's always the first in the container. So the host calls it first in each phase of the start,
/// and last in each phase of the stop. The host may stop it twice at once, stop it after a failed start, or only dispose it; each step runs
/// once. The channels of clients aren't closed here: the container disposes them after the services that use them.
/// </remarks>
internal sealed class HostLifecycle(HostParts parts, LocalHost host, IHostApplicationLifetime lifetime, HostOptions options, ILogger logger) :
    IHostedLifecycleService, IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _servicesStopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private BackgroundService[] _background = [];
    private TimeSpan _drainTimeout;
    private bool _isPostponed;
    private Task _opening = Task.CompletedTask;
    private Task? _draining;
    private Task? _closing;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        parts.Reload.Watch();
        return Open(mayPostpone: parts.HasApplicationServices, cancellationToken);
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (_isPostponed)
        {
            return Open(mayPostpone: false, cancellationToken);
        }

        return (parts.Certificates as RpcCertificates)?.ReplaceTemporaryAsync(cancellationToken) ?? Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        parts.Servers[0].ThrowIfUnreachable();
        if (_background.Length > 0)
        {
            BackgroundServices.WarnIfUnsupported(logger);
        }

        // Only this event comes after StartedAsync of all other services.
        lifetime.ApplicationStarted.Register(BecomeReady);
        return Task.CompletedTask;
    }

    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        // IHost.StopAsync raises ApplicationStopping only after this phase, and handlers may be waiting for it to end their streams.
        lifetime.StopApplication();
        await RunOnce(ref _draining, () => DrainAsync(cancellationToken)).ConfigureAwait(false);

        // The web server stops next, and would wait for the remaining WebSockets.
        parts.Servers[0].Carried?.StartClosing();
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => RunOnce(ref _closing, () => CloseAsync(_drainTimeout, cancellationToken));

    public ValueTask DisposeAsync() => new(RunOnce(ref _closing, () => CloseAsync(TimeSpan.Zero, CancellationToken.None)));

    private Task Open(bool mayPostpone, CancellationToken cancellationToken)
    {
        _background = [.. parts.ListServices().OfType<BackgroundService>()];
        _opening = OpenAsync(mayPostpone, cancellationToken);
        if (options.ServicesStartConcurrently)
        {
            // The host would call the next service without awaiting this one.
            _opening.GetAwaiter().GetResult();
        }

        return _opening;
    }

    private async Task OpenAsync(bool mayPostpone, CancellationToken cancellationToken)
    {
        try
        {
            await StartPartsAsync(mayPostpone, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcNetStartupException e)
        {
            throw new RpcNetStartupException([.. e.Problems.Select(parts.Settings.Origins.Explain)], e.InnerException);
        }
    }

    private async Task StartPartsAsync(bool mayPostpone, CancellationToken cancellationToken)
    {
        var settings = parts.Settings.Options.Server;
        var serves = parts.Servers.Any(static server => server.Serves);
        try
        {
            await parts.Certificates.LoadAsync(serves, parts.Member is not null, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (mayPostpone && e is not OperationCanceledException)
        {
            // A service may fetch the certificates in its StartingAsync. If none does, the next phase reports the problem.
            _isPostponed = true;
            return;
        }

        // A host without a server may still have gateways and HTTP endpoints to drain.
        _drainTimeout = parts.Budget.Fit(parts.Servers.Max(static server => server.DrainTimeout), options, logger);
        HostingLog.EngineSelected(logger, parts.Transport.Name);
        await PrepareServersAsync().ConfigureAwait(false);
        foreach (var server in parts.Servers)
        {
            await server.ListenAsync(cancellationToken).ConfigureAwait(false);
        }

        if (parts.Member is { } member)
        {
            await member.StartAsync(isStarting: parts.HasApplicationServices && !settings.ServeWhileStarting, cancellationToken).ConfigureAwait(false);
        }

        parts.Agent?.Start();
        parts.Reload.Start();
        if (settings.ServeWhileStarting)
        {
            host.MarkReady();
        }
    }

    /// <summary>Reports the problems of all servers together, because the remedy for one can hide that of another.</summary>
    private async Task PrepareServersAsync()
    {
        List<string> problems = [];
        foreach (var server in parts.Servers)
        {
            problems.AddRange(await server.PrepareAsync().ConfigureAwait(false));
        }

        if (problems.Count > 0)
        {
            throw new RpcNetStartupException([.. problems.Distinct()]);
        }
    }

    private void BecomeReady()
    {
        if (host.IsStopping)
        {
            return;
        }

        parts.DisposeFirst(this);
        host.MarkReady();

        // An event can't be awaited, and the tags should be final when IHost.StartAsync returns. This doesn't wait for the network.
        parts.Member?.AnnounceReadyAsync().GetAwaiter().GetResult();
        if (parts.Servers.Any(static server => server.Serves))
        {
            parts.Health.Start();
        }
    }

    private static TimeSpan Shorten(TimeSpan timeout, HostedServer server) =>
        server.DrainTimeout < timeout ? server.DrainTimeout.Value : timeout;

    private async Task DrainAsync(CancellationToken cancellationToken)
    {
        parts.Member?.Hub?.AskAllToMove(isStopping: true);
        var leaving = parts.Agent?.Agent?.LeaveAsync() ?? Task.CompletedTask;
        parts.Outside.StartDrain(Shorten(_drainTimeout, parts.Servers[0]), logger);
        var singletons = parts.Member?.Singletons.StopAsync(cancellationToken) ?? Task.CompletedTask;
        var servers = parts.Servers.Select(server => server.DrainOthersAsync(Shorten(_drainTimeout, server), cancellationToken));
        var calls = Task.WhenAll([leaving, .. servers]);
        await calls.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        host.Watchdog.MarkCallsEnded();
        await Task.WhenAll(calls, singletons).ConfigureAwait(false);

        // The web server stops next, and would wait for its WebSockets. Other agents stay for the calls of services that stop.
        await DrainAgentsAsync(static c => Carrier.Of(c) is WebSocketCarrier, _drainTimeout, cancellationToken).ConfigureAwait(false);
        Array.ForEach(_background, service => BackgroundServices.Watch(service, host.Watchdog));
        host.Watchdog.WatchHost(_servicesStopped.Task, cancellationToken);
    }

    private Task DrainAgentsAsync(Func<ITransportConnection, bool> includes, TimeSpan timeout, CancellationToken cancellationToken) =>
        parts.Member?.Hub?.DrainAsync(includes, Shorten(timeout, parts.Servers[0]), cancellationToken) ?? Task.CompletedTask;

    private async Task CloseAsync(TimeSpan drainTimeout, CancellationToken cancellationToken)
    {
        _servicesStopped.SetResult();
        host.Watchdog.MarkCallsEnded();
        if (cancellationToken.IsCancellationRequested && host.Watchdog.ListUnfinished() is [var first, ..])
        {
            HostingLog.ServiceNotStopped(logger, first);
        }

        try
        {
            await Task.WhenAll(parts.Servers.Select(server => server.DrainAllAsync(Shorten(drainTimeout, server), cancellationToken))).ConfigureAwait(false);
            await parts.Outside.CloseAsync().ConfigureAwait(false);
            await DrainAgentsAsync(static _ => true, drainTimeout, cancellationToken).ConfigureAwait(false);
            if (parts.Agent?.Agent is { } agent)
            {
                await agent.DisposeAsync().ConfigureAwait(false);
            }

            await parts.Reload.DisposeAsync().ConfigureAwait(false);
            if (parts.Member is { } member)
            {
                await member.DisposeAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            await Task.WhenAll(parts.Servers.Select(static server => server.DisposeAsync().AsTask())).ConfigureAwait(false);
        }
    }

    /// <summary>Runs a step of the stop, outside the lock and after the parts have started or failed to.</summary>
    private Task RunOnce(ref Task? running, Func<Task> step)
    {
        host.MarkStopping();
        lock (_gate)
        {
            return running ??= RunAsync();
        }

        async Task RunAsync()
        {
            await _opening.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            await parts.Health.StopAsync().ConfigureAwait(false);
            await step().ConfigureAwait(false);
        }
    }
}
