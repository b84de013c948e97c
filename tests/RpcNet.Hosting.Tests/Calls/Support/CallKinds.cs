namespace RpcNet.Hosting.Tests.Calls.Support;

/// <summary>The same call in each of the four kinds.</summary>
internal static class CallKinds
{
    /// <summary>Sends one message and collects what comes back.</summary>
    public static async Task<List<Message>> CallAsync(
        this IExchange client, RpcMethodKind kind, Message request, CancellationToken cancellationToken = default) => kind switch
    {
        RpcMethodKind.Unary => [await client.AskAsync(request, cancellationToken)],
        RpcMethodKind.ServerStreaming => await client.DownloadAsync(request, cancellationToken).ToListAsync(),
        RpcMethodKind.ClientStreaming => [await client.UploadAsync(Stream(request), cancellationToken)],
        _ => await client.ConverseAsync(Stream(request), cancellationToken).ToListAsync(),
    };

    public static async Task<List<Message>> CallAsync(this IAbsent client, RpcMethodKind kind, Message request) => kind switch
    {
        RpcMethodKind.Unary => [await client.AskAsync(request)],
        RpcMethodKind.ServerStreaming => await client.DownloadAsync(request).ToListAsync(),
        RpcMethodKind.ClientStreaming => [await client.UploadAsync(Stream(request))],
        _ => await client.ConverseAsync(Stream(request)).ToListAsync(),
    };

    public static IAsyncEnumerable<Message> Stream(params Message[] messages) => messages.ToAsyncEnumerable();

    /// <summary>A message whose bytes tell where they stand.</summary>
    public static Message OfSize(int size)
    {
        var body = new byte[size];
        for (var i = 0; i < size; i++)
        {
            body[i] = (byte)((i * 31) + (i >> 8));
        }

        return new Message(body);
    }
}
