using System.Runtime.CompilerServices;

namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>The service under test. Handlers that a test doesn't replace send back what they receive.</summary>
public sealed class Exchange : IDeclaringExchange
{
    private static readonly RpcContextAccessor Accessor = new();

    private int _started;
    private int _running;
    private int _cancelled;

    /// <summary>Runs first in every call, whatever its kind.</summary>
    public Func<RpcCallContext, CancellationToken, ValueTask>? OnCall { get; set; }

    public Func<Message, CancellationToken, ValueTask<Message>> Ask { get; set; } = static (request, _) => new(request);

    public Func<Message, CancellationToken, IAsyncEnumerable<Message>> Download { get; set; } =
        static (request, _) => new[] { request }.ToAsyncEnumerable();

    /// <summary>By default: the bodies' total size as text.</summary>
    public Func<IAsyncEnumerable<Message>, CancellationToken, ValueTask<Message>> Upload { get; set; } =
        static async (messages, token) => new Message([], $"{await messages.Select(static m => m.Body.Length).SumAsync(token)}");

    public Func<IAsyncEnumerable<Message>, CancellationToken, IAsyncEnumerable<Message>> Converse { get; set; } =
        static (messages, _) => messages;

    /// <summary>Handlers that were entered.</summary>
    public int Started => Volatile.Read(ref _started);

    /// <summary>Handlers that haven't returned yet.</summary>
    public int Running => Volatile.Read(ref _running);

    /// <summary>Handlers whose token was cancelled by the time they returned.</summary>
    public int Cancelled => Volatile.Read(ref _cancelled);

    public async ValueTask PingAsync(CancellationToken cancellationToken) =>
        await RunAsync(static () => new ValueTask<bool>(true), cancellationToken);

    public ValueTask<Message> AskAsync(Message request, CancellationToken cancellationToken) =>
        RunAsync(() => Ask(request, cancellationToken), cancellationToken);

    public ValueTask<Message> ReadAsync(Message request, CancellationToken cancellationToken) => AskAsync(request, cancellationToken);

    public IAsyncEnumerable<Message> DownloadAsync(Message request, CancellationToken cancellationToken) =>
        RunStreamAsync(() => Download(request, cancellationToken), cancellationToken);

    public ValueTask<Message> UploadAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken) =>
        RunAsync(() => Upload(messages, cancellationToken), cancellationToken);

    public IAsyncEnumerable<Message> ConverseAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken) =>
        RunStreamAsync(() => Converse(messages, cancellationToken), cancellationToken);

    private async ValueTask<T> RunAsync<T>(Func<ValueTask<T>> handler, CancellationToken cancellationToken)
    {
        Enter();
        try
        {
            await CallAsync(cancellationToken);
            return await handler();
        }
        finally
        {
            Exit(cancellationToken);
        }
    }

    private async IAsyncEnumerable<Message> RunStreamAsync(
        Func<IAsyncEnumerable<Message>> handler, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Enter();
        try
        {
            await CallAsync(cancellationToken);
            await foreach (var message in handler().WithCancellation(cancellationToken))
            {
                yield return message;
            }
        }
        finally
        {
            Exit(cancellationToken);
        }
    }

    private ValueTask CallAsync(CancellationToken cancellationToken) => OnCall?.Invoke(Accessor.Context!, cancellationToken) ?? default;

    private void Enter()
    {
        Interlocked.Increment(ref _running);
        Interlocked.Increment(ref _started);
    }

    private void Exit(CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            Interlocked.Increment(ref _cancelled);
        }

        Interlocked.Decrement(ref _running);
    }
}
