using System.Runtime.CompilerServices;
using System.Text;
using RpcNet.Compatibility.App.Contracts;

namespace RpcNet.Compatibility.App.Services;

internal sealed class Store : IStore
{
    public Task<Line> ReserveAsync(Line line, int priority, CancellationToken cancellationToken) => line.Item == "gone"
        ? throw new SoldOutException(line.Item, long.MaxValue)
        : Task.FromResult(line with { Quantity = line.Quantity * priority, Supplier = "secret" });

    public Task<Values> CopyAsync(Values values, CancellationToken cancellationToken) => Task.FromResult(values);

    public Task<Payment> PayAsync(Payment payment, CancellationToken cancellationToken) => Task.FromResult(payment);

    public async IAsyncEnumerable<long> CountAsync(
        int count, bool fails, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var number in AsyncEnumerable.Range(1, count))
        {
            yield return number;
        }

        if (fails)
        {
            throw new RpcFaultException(RpcStatusCode.NotFound, "As asked.");
        }
    }

    public Task<Stream?> OpenAsync(string? text, CancellationToken cancellationToken) =>
        Task.FromResult<Stream?>(text is null ? null : new MemoryStream(Encoding.UTF8.GetBytes(text)));

    public async Task<string> SaveAsync(string name, int[] sizes, Stream content, CancellationToken cancellationToken)
    {
        using var reader = new StreamReader(content);
        return $"{name} {sizes.Sum()} {await reader.ReadToEndAsync(cancellationToken)}";
    }
}
