using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Certificates;

internal sealed partial class RpcCertificates
{
    /// <summary>Uses other sources from now on if all of them can be read. Otherwise the old certificates stay in use.</summary>
    /// <returns>What can't be used; empty when the new sources are used.</returns>
    public async Task<IReadOnlyList<string>> ReplaceAsync(
        RpcNetOptions options, IReadOnlyDictionary<string, RpcClientOptions> clients, CancellationToken cancellationToken)
    {
        var sources = CertificateSources.From(options, clients) with { Cluster = _sources.Cluster };
        await _reading.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            sources = sources with { Process = await WithDevelopmentAsync(sources.Process, cancellationToken).ConfigureAwait(false) };
            var problems = Missing(sources);
            var stamps = await _reader!.StampAsync(sources, _set!.Revoked, cancellationToken).ConfigureAwait(false);
            var set = await _reader.ReadAsync(sources, _set, problems, cancellationToken).ConfigureAwait(false);
            RefuseDevelopmentCertificates(set, problems);
            if (problems.Count == 0)
            {
                (_sources, _stamps) = (sources, stamps);
                await UseAsync(set!).ConfigureAwait(false);
            }

            return problems;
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

    private static Task RaiseAsync(Func<Task>? handlers) =>
        Task.WhenAll((handlers?.GetInvocationList() ?? []).Cast<Func<Task>>().Select(static handler => handler()));

    private async Task WatchAsync()
    {
        await _reading.WaitAsync(_stop.Token).ConfigureAwait(false);
        try
        {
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
        var stamps = await _reader!.StampAsync(_sources, _set!.Revoked, cancellationToken).ConfigureAwait(false);
        if (stamps.Count == _stamps.Count && stamps.All(s => _stamps.TryGetValue(s.Key, out var old) && old.Equals(s.Value)))
        {
            return;
        }

        // The stamps are older than what is read, so that a change in between is noticed the next time.
        _stamps = stamps;
        var problems = new List<string>();
        if (await _reader.ReadAsync(_sources, _set, problems, cancellationToken).ConfigureAwait(false) is { } set)
        {
            await UseAsync(set).ConfigureAwait(false);
            return;
        }

        foreach (var problem in problems)
        {
            HostingLog.CertificatesNotReloaded(_logger, problem);
        }
    }

    private async Task UseAsync(CertificateSet set)
    {
        _set = set;
        if (set.RevocationProblem is { } problem)
        {
            HostingLog.CertificatesNotReloaded(_logger, problem);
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
