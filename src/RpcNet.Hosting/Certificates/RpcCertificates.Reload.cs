using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Certificates;

internal sealed partial class RpcCertificates
{
    /// <summary>Sources that were configured but couldn't be used. They're tried again when they change.</summary>
    private (CertificateSources Sources, Dictionary<string, object> Stamps)? _refused;

    /// <summary>Uses other sources as soon as all of them can be read. Until then, the old certificates stay in use.</summary>
    /// <returns>What can't be used; empty when the new sources are used.</returns>
    public async Task<IReadOnlyList<string>> ReplaceAsync(
        RpcNetOptions options, IReadOnlyDictionary<string, RpcClientOptions> clients, CancellationToken cancellationToken)
    {
        // These need a restart. If only the certificates followed them, callers could count as members.
        options.Certificates.Cluster.AllowAnonymous = _configured.Cluster.AllowAnonymous;
        options.Certificates.Cluster.TargetHost = _configured.Cluster.TargetHost;
        options.Certificates.DevelopmentDirectory = _configured.DevelopmentDirectory;
        var sources = CertificateSources.From(options, clients) with { Cluster = _sources.Cluster };
        await _reading.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            _refused = null;
            sources = sources with { Process = await WithDevelopmentAsync(sources.Process, cancellationToken).ConfigureAwait(false) };
            return await SwitchAsync(sources, await StampAsync(sources, cancellationToken).ConfigureAwait(false), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (RpcNetStartupException e)
        {
            return e.Problems;
        }
        finally
        {
            _reading.Release();
        }
    }

    private static bool AreEqual(Dictionary<string, object> stamps, Dictionary<string, object> others) =>
        stamps.Count == others.Count && stamps.All(s => s.Value.Equals(others.GetValueOrDefault(s.Key)));

    private static Task RaiseAsync(Func<Task>? handlers) =>
        Task.WhenAll((handlers?.GetInvocationList() ?? []).Cast<Func<Task>>().Select(static handler => handler()));

    private Task<Dictionary<string, object>> StampAsync(CertificateSources sources, CancellationToken cancellationToken) =>
        _reader!.StampAsync(sources, _set?.Revoked, cancellationToken);

    private async Task<List<string>> SwitchAsync(
        CertificateSources sources, Dictionary<string, object> stamps, CancellationToken cancellationToken)
    {
        var problems = Missing(sources);
        var set = await ReadAsync(_reader!, sources, _set, problems, cancellationToken).ConfigureAwait(false);
        _refused = problems.Count > 0 ? (sources, stamps) : null;
        if (_refused is null)
        {
            _sources = sources;
            _stamps = stamps;
            await UseAsync(set!).ConfigureAwait(false);
        }

        return problems;
    }

    private async Task WatchAsync()
    {
        await _reading.WaitAsync(_stop.Token).ConfigureAwait(false);
        try
        {
            if (_refused is var (sources, refused))
            {
                var stamps = await StampAsync(sources, _stop.Token).ConfigureAwait(false);
                Report(AreEqual(stamps, refused) ? [] : await SwitchAsync(sources, stamps, _stop.Token).ConfigureAwait(false));
            }

            await ReloadAsync(_stop.Token).ConfigureAwait(false);
        }
        finally
        {
            _reading.Release();
        }
    }

    private async Task RepeatAsync(Func<Task> action)
    {
        try
        {
            using var timer = new PeriodicTimer(ReloadInterval, _time);
            while (await timer.WaitForNextTickAsync(_stop.Token).ConfigureAwait(false))
            {
                await action().ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The host is being disposed.
        }
    }

    private async Task ReloadAsync(CancellationToken cancellationToken)
    {
        var stamps = await StampAsync(_sources, cancellationToken).ConfigureAwait(false);
        if (AreEqual(stamps, _stamps))
        {
            return;
        }

        // The stamps are older than what is read, so that a change in between is noticed the next time.
        _stamps = stamps;
        var problems = new List<string>();
        if (await ReadAsync(_reader!, _sources, _set, problems, cancellationToken).ConfigureAwait(false) is { } set)
        {
            await UseAsync(set).ConfigureAwait(false);
            return;
        }

        // A certificate that can't be used must not keep a revoked peer in.
        _set = _reader!.UpdateRevocations(_sources, Current, problems);
        Report(problems);
        await RaiseAsync(Changed).ConfigureAwait(false);
    }

    private void Report(List<string> problems) => problems.ForEach(problem => HostingLog.CertificatesNotReloaded(_logger, problem));

    private async Task UseAsync(CertificateSet set)
    {
        // A listener that started without an authority doesn't ask for certificates.
        var withoutAuthority = Array.FindAll(_servers, server => _serves && RootsOfClients(server) is null);
        _set = set;
        if (withoutAuthority.Any(server => RootsOfClients(server) is not null))
        {
            HostingLog.RestartNeeded(_logger, "the first TrustedCaPath of a server");
        }

        if (set.Revoked.Problems.Count > 0)
        {
            Report([.. set.Revoked.Problems]);
        }
        else
        {
            var own = set.Own?.Certificate;
            HostingLog.CertificatesReloaded(_logger, own?.Subject, own?.NotAfter.ToUniversalTime());
        }

        await RaiseAsync(Changed).ConfigureAwait(false);
        WarnOfExpiry();
        WarnOfMissingUsage();
    }
}
