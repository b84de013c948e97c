using System.Collections.Immutable;
using RpcNet.Balancing;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>One run of <see cref="RpcChannel.CallAllAsync"/>.</summary>
internal sealed class CallToAll<TResult>(
    ChannelContext channel, ImmutableArray<RpcEndpoint> servers, Func<ChannelInvoker, CancellationToken, ValueTask<TResult>> call)
{
    private readonly RpcEndpointOutcome<TResult>[] _outcomes = new RpcEndpointOutcome<TResult>[servers.Length];
    private readonly SharedArguments _arguments = new();

    public async ValueTask<ImmutableArray<RpcEndpointOutcome<TResult>>> RunAsync(int maxParallelCalls, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var first = StartFirst(stop.Token);
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = maxParallelCalls, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, servers.Length, parallel, (i, token) => i == 0 ? AwaitFirstAsync(token) : CallAsync(i, token))
            .ConfigureAwait(false);
        return ImmutableArray.Create(_outcomes);

        async ValueTask AwaitFirstAsync(CancellationToken token)
        {
            using var link = token.Register(stop.Cancel);
            await first.ConfigureAwait(false);
        }
    }

    /// <summary>Reads the arguments before the caller goes on. As on the thread pool, the delegate has no synchronization context.</summary>
    private Task StartFirst(CancellationToken cancellationToken)
    {
        var outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return CallAsync(0, cancellationToken).AsTask();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(outer);
        }
    }

    private async ValueTask CallAsync(int index, CancellationToken cancellationToken)
    {
        var server = servers[index];
        var started = channel.Time.GetTimestamp();
        try
        {
            if (server is { State: RpcEndpointState.Starting, IsStandby: false })
            {
                throw Faults.Unreachable($"{server.Name} is starting.");
            }

            var invoker = new ChannelInvoker(channel) { OnlyServer = server, SharedArguments = _arguments };
            var result = await call(invoker, cancellationToken).ConfigureAwait(false);
            _outcomes[index] = new(server, result, fault: null, channel.Time.GetElapsedTime(started));
        }
        catch (Exception e) when (RpcFaultException.Of(e) is { } fault)
        {
            _outcomes[index] = new(server, default, fault, channel.Time.GetElapsedTime(started));
        }
    }
}
