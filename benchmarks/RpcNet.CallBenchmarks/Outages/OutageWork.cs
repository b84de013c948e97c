using System.Runtime.CompilerServices;
using RpcNet.CallBenchmarks.Children;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>The handlers of every system's servers.</summary>
/// <remarks>Writes and streams tell the coordinator that they began. The pipe keeps those lines if the process is killed.</remarks>
internal sealed class OutageWork(HostPlan plan)
{
    public static readonly TimeSpan CallTime = TimeSpan.FromMilliseconds(20);

    public static readonly TimeSpan ItemInterval = TimeSpan.FromMilliseconds(100);

    public async Task<int> ReadAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(CallTime, cancellationToken);
        return plan.Number;
    }

    public async Task<int> WriteAsync(long id, int milliseconds, CancellationToken cancellationToken)
    {
        LineProtocol.Send(LineProtocol.Begin, id);
        await Task.Delay(milliseconds, cancellationToken);
        return plan.Number;
    }

    public Task<int> UploadAsync(long id, CancellationToken cancellationToken) =>
        WriteAsync(id, (int)CallTime.TotalMilliseconds, cancellationToken);

    public static async IAsyncEnumerable<int> SubscribeAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return 0;
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    public static async IAsyncEnumerable<int> CountAsync(long id, int items, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        LineProtocol.Send(LineProtocol.Begin, id);
        using var timer = new PeriodicTimer(ItemInterval);
        for (var i = 0; i < items; i++)
        {
            yield return i;
            await timer.WaitForNextTickAsync(cancellationToken);
        }
    }
}
