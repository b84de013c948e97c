using System.Buffers;
using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>Copies the encrypted bytes between a caller's stream and an agent's.</summary>
internal static class Relay
{
    private const int IdleBytes = 2 * 1024;
    private const int BusyBytes = 32 * 1024;

    /// <summary>Completes when the caller has all of the agent's bytes or has given up. The agent can't keep it running.</summary>
    public static async Task RunAsync(ITransportStream caller, ITransportStream agent)
    {
        var copying = Task.WhenAll(CopyAsync(caller, agent), CopyAsync(agent, caller));
        await caller.WritesClosed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await agent.DisposeAsync().ConfigureAwait(false);
        await caller.DisposeAsync().ConfigureAwait(false);
        await copying.ConfigureAwait(false);
    }

    private static async Task CopyAsync(ITransportStream source, ITransportStream target)
    {
        source.AllowInlineReads();
        target.AllowInlineWrites();
        var read = 0;
        do
        {
            var buffer = ArrayPool<byte>.Shared.Rent(read < IdleBytes ? IdleBytes : BusyBytes);
            try
            {
                read = await source.ReadAsync(buffer).ConfigureAwait(false);
                await target.WriteAsync(buffer.AsMemory(0, read), endStream: read == 0).ConfigureAwait(false);
            }
            catch (TransportException)
            {
                source.AbortRead(0);
                target.AbortWrite(0);
                return;
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
        while (read > 0);
    }
}
