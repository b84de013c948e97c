using System.Threading.Channels;

namespace RpcNet.Threading;

internal static class ChannelReads
{
    /// <summary>
    /// Reads the next item. A cancelled read leaves it in the channel. In .NET 10, the reader's own ReadAsync
    /// can lose an item if the token is cancelled just as the read begins (dotnet/runtime#132230).
    /// </summary>
    /// <exception cref="ChannelClosedException">The channel is completed and empty.</exception>
    public static async ValueTask<T> TakeAsync<T>(this ChannelReader<T> reader, CancellationToken cancellationToken)
    {
        try
        {
            while (await reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false))
            {
                if (reader.TryRead(out var item))
                {
                    return item;
                }
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            throw new ChannelClosedException(e);
        }

        throw new ChannelClosedException();
    }
}
