using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Transports;

namespace RpcNet.Cluster.Agents;

/// <summary>Copies the encrypted bytes between a caller's stream and an agent's.</summary>
internal static class Relay
{
    private const int IdleBytes = 2 * 1024;
    private const int BusyBytes = 32 * 1024;

    /// <summary>Completes when the caller has all of the agent's bytes or has given up. The agent can't keep it running.</summary>
    /// <param name="isStopping">Whether the hub stops. A caller then doesn't take the loss of its agent for a crash.</param>
    public static async Task RunAsync(ITransportStream caller, ITransportStream agent, MemoryBudget budget, Func<bool> isStopping)
    {
        using var memory = new MemoryAccount(budget);
        var copying = Task.WhenAll(CopyAsync(caller, agent, memory, isStopping), CopyAsync(agent, caller, memory, isStopping));
        await caller.WritesClosed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        await agent.DisposeAsync().ConfigureAwait(false);
        await caller.DisposeAsync().ConfigureAwait(false);
        await copying.ConfigureAwait(false);
    }

    private static async Task CopyAsync(ITransportStream source, ITransportStream target, MemoryAccount memory, Func<bool> isStopping)
    {
        source.AllowInlineReads();
        target.AllowInlineWrites();
        var read = 0;
        do
        {
            byte[]? buffer = null;
            try
            {
                buffer = memory.Rent(read < IdleBytes ? IdleBytes : BusyBytes);
                read = await source.ReadAsync(buffer).ConfigureAwait(false);
                await target.WriteAsync(buffer.AsMemory(0, read), endStream: read == 0).ConfigureAwait(false);
            }
            catch (Exception e) when (e is TransportException or OutOfMemoryException)
            {
                var code = isStopping() ? RpcErrorCode.Draining : RpcErrorCode.NoError;
                source.AbortRead(code);
                target.AbortWrite(code);
                return;
            }
            finally
            {
                if (buffer is not null)
                {
                    memory.Return(buffer);
                }
            }
        }
        while (read > 0);
    }
}
