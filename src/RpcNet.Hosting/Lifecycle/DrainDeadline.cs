using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Lifecycle;

/// <summary>Ends the streams of callers from outside when the host stops. The web server would wait for them until the whole stop has run out of time.</summary>
internal sealed class DrainDeadline : IDisposable
{
    private readonly CancellationTokenSource _passed;
    private readonly CancellationTokenRegistration _onStopping;

    public DrainDeadline(IHostApplicationLifetime lifetime, RpcNetSettings settings, TimeProvider time)
    {
        _passed = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        Passed = _passed.Token;
        _onStopping = lifetime.ApplicationStopping.Register(() => _passed.CancelAfter(settings.Options.Server.DrainTimeout));
    }

    /// <summary>Cancelled when the host has been stopping for its DrainTimeout.</summary>
    public CancellationToken Passed { get; }

    public void Dispose()
    {
        _onStopping.Dispose();
        _passed.Dispose();
    }
}
