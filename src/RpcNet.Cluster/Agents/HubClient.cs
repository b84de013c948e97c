using RpcNet.Cluster.Links;
using RpcNet.Threading;
using RpcNet.Transports;
using RpcNet.Transports.Liveness;

namespace RpcNet.Cluster.Agents;

/// <summary>A hub's end of a <see cref="HubConnection"/>. Dispose it after the connection has ended.</summary>
internal sealed class HubClient(ITransportConnection connection, TimeSpan pauseTimeout, TimeProvider time) : IAsyncDisposable
{
    private readonly BackgroundTasks _work = new();
    private PauseTolerance? _pauses;

    public ITransportConnection Connection => connection;

    public HubRequest Request { get; private set; }

    public Link Control { get; private set; } = null!;

    /// <summary>Only an accepted caller may open a second stream. For others it ends the connection, which limits their memory.</summary>
    public Task<ITransportStream> NextStream { get; private set; } = null!;

    /// <summary>Null unless the client is an accepted agent.</summary>
    public HeldAgent? Agent { get; set; }

    /// <summary>Asks a caller to make a new connection.</summary>
    public TaskCompletionSource Renew { get; } = new();

    /// <summary>Returns the fields after <see cref="Request"/>.</summary>
    public async Task<BinaryReader> ReadRequestAsync(CancellationToken cancellationToken)
    {
        var first = await connection.AcceptStreamAsync(cancellationToken).ConfigureAwait(false);
        first.Prioritize();
        Control = new Link(first) { FrameLimit = AgentProtocol.MaxFrameBytes };
        NextStream = connection.AcceptStreamAsync(CancellationToken.None).AsTask();
        Run(NextStream);
        var fields = first.CanWrite ? await GuardAsync(Control.ReadFieldsAsync(cancellationToken).AsTask()).ConfigureAwait(false) : null;
        var idleMilliseconds = fields?.ReadInt32() ?? throw new EndOfStreamException();
        Request = (HubRequest)fields.ReadByte();

        _pauses = new PauseTolerance(connection, pauseTimeout, time);
        _pauses.Apply(new PauseSettings(idleMilliseconds < 100 ? 0 : idleMilliseconds, TetherToken: 0, TetherPort: 0));
        return fields;
    }

    /// <returns>Whether both sides want the connection. An agent dials several hubs, and confirms one.</returns>
    public async Task<bool> AnswerAsync(string? refusal, int streams, CancellationToken cancellationToken)
    {
        var isCaller = refusal is null && Agent is null;
        return await (isCaller ? ExchangeAsync() : GuardAsync(ExchangeAsync())).ConfigureAwait(false);

        async Task<bool> ExchangeAsync()
        {
            await Control.WriteFieldsAsync(Write, isLast: false, cancellationToken).ConfigureAwait(false);

            // A refused client closes the connection. If this side did, the reason could be lost.
            var reply = isCaller ? AgentNotice.Present : await AgentProtocol.ReadAsync(Control, cancellationToken).ConfigureAwait(false);
            return refusal is null && reply == AgentNotice.Present;
        }

        void Write(BinaryWriter writer)
        {
            writer.Write(refusal ?? "");
            writer.Write(isCaller ? streams : 1);
            writer.Write(_pauses!.Settings.IdleMilliseconds);
            writer.Write(_pauses.Settings.TetherToken);
            writer.Write(_pauses.Settings.TetherPort);
        }
    }

    /// <summary>Adds work that ends with the connection. If the network fails it, the client sees a stream fail.</summary>
    public void Run(Task work) => _work.Add(Link.IgnoreFailureAsync(work));

    public async ValueTask DisposeAsync()
    {
        await _work.WhenDoneAsync().ConfigureAwait(false);
        if (_pauses is not null)
        {
            await _pauses.DisposeAsync().ConfigureAwait(false);
        }

        IAsyncDisposable?[] parts = [Control, NextStream is { IsCompletedSuccessfully: true } ? NextStream.Result : null];
        await Task.WhenAll(parts.OfType<IAsyncDisposable>().Select(static part => part.DisposeAsync().AsTask())).ConfigureAwait(false);
    }

    private async Task<T> GuardAsync<T>(Task<T> step)
    {
        Run(step);
        return await Task.WhenAny(step, NextStream).ConfigureAwait(false) == step
            ? await step.ConfigureAwait(false)
            : throw new InvalidDataException("It has closed the connection, or opened a stream too many.");
    }
}
