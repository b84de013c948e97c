using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Testing.Hosting;
using RpcNet.Testing.VirtualTime;

namespace RpcNet.Testing;

/// <summary>
/// Holds the virtual clock while a node's logging providers are disposed. They write their last lines in real time,
/// during which the clock would run to the limit of the stop.
/// </summary>
/// <remarks>
/// Resolve it right after the host is built. The container disposes in the reverse order of creation, so it disposes
/// this object after the application's services and before the providers.
/// </remarks>
internal sealed class LogFlush(WorkTracker tracker) : IDisposable
{
    /// <summary>Ends the hold for a provider that waits for virtual time. OpenTelemetry gives its exporters as long.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _began = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static Task DisposeHostAsync(IHost host)
    {
        try
        {
            return host.Services.GetRequiredService<LogFlush>().DisposeWithHoldAsync(host);
        }
        catch (ObjectDisposedException)
        {
            // The test has disposed the host itself.
            return Task.CompletedTask;
        }
    }

    public void Dispose() => _began.TrySetResult();

    private async Task DisposeWithHoldAsync(IHost host)
    {
        var disposal = TestHosting.DisposeAsync(host).AsTask();
        await Task.WhenAny(_began.Task, disposal).ConfigureAwait(false);
        tracker.Begin();
        await disposal.WaitAsync(Limit, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        tracker.End();
        await disposal.ConfigureAwait(false);
    }
}
