using PolyType;

namespace RpcNet.Hosting.Tests.Calls.Support;

[GenerateShape]
public sealed partial record Message(byte[] Body, string Text = "");

/// <summary>One method of each kind, which the test gives a handler.</summary>
[RpcService("tests.calls.Exchange")]
public interface IExchange
{
    /// <summary>Takes nothing and returns nothing.</summary>
    ValueTask PingAsync(CancellationToken cancellationToken = default);

    ValueTask<Message> AskAsync(Message request, CancellationToken cancellationToken = default);

    /// <summary>As <see cref="AskAsync"/>, but safe to run twice.</summary>
    [RpcMethod(Idempotent = true)]
    ValueTask<Message> ReadAsync(Message request, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Message> DownloadAsync(Message request, CancellationToken cancellationToken = default);

    ValueTask<Message> UploadAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Message> ConverseAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken = default);
}

/// <summary>A service that no server of these tests has.</summary>
[RpcService("tests.calls.Absent")]
public interface IAbsent
{
    ValueTask<Message> AskAsync(Message request, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Message> DownloadAsync(Message request, CancellationToken cancellationToken = default);

    ValueTask<Message> UploadAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Message> ConverseAsync(IAsyncEnumerable<Message> messages, CancellationToken cancellationToken = default);
}
