namespace RpcNet.Habits.Seam;

/// <summary>One method of each shape. A habit's <see cref="ServerPlan"/> says what they do.</summary>
[RpcService("habits.v1.Shop")]
public interface IShop
{
    Task<string> AskAsync(string question = "", CancellationToken cancellationToken = default);

    /// <summary>As <see cref="AskAsync"/>, but it's retried if it fails with Unavailable.</summary>
    [RpcMethod(Idempotent = true)]
    Task<string> LookUpAsync(string question = "", CancellationToken cancellationToken = default);

    Task<string> PlaceAsync(Order order, CancellationToken cancellationToken = default);

    Task<IEnumerable<string>> ListAsync(CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> WatchAsync(CancellationToken cancellationToken = default);

    Task<string> UploadAsync(IAsyncEnumerable<string> items, CancellationToken cancellationToken = default);
}
