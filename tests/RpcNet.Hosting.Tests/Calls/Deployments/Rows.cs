using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

public sealed class Batch
{
    public IEnumerable<string> Rows { get; set; } = [];

    public string? Stamp { get; set; }
}

public sealed class Cursor
{
    public int Position { get; set; }
}

/// <summary>Each method answers with the rows that it has got.</summary>
[RpcService("tests.calls.Rows")]
public interface IRows
{
    ValueTask<string> WriteAsync(IEnumerable<string> rows, byte[] padding, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    ValueTask<string> ReadAsync(Batch batch, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> DownloadAsync(IEnumerable<string> rows, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ResumeAsync(
        IEnumerable<string> rows, [RpcResume] int received = 0, CancellationToken cancellationToken = default);

    ValueTask<string> UploadAsync(IEnumerable<string> rows, IAsyncEnumerable<int> input, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ConverseAsync(
        IEnumerable<string> rows, IAsyncEnumerable<int> input, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Cursor> CountAsync([RpcResume] Cursor? last = null, CancellationToken cancellationToken = default);
}

/// <summary>A handler takes a second. A stream takes a second for each item.</summary>
internal sealed class Rows(ConcurrentQueue<(string Worker, string Seen)> runs, Replica replica, TimeProvider time) : IRows
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public async ValueTask<string> WriteAsync(IEnumerable<string> rows, byte[] padding, CancellationToken cancellationToken)
    {
        var seen = Note(rows);
        await Task.Delay(Second, time, cancellationToken);
        return seen;
    }

    public async ValueTask<string> ReadAsync(Batch batch, CancellationToken cancellationToken) =>
        await WriteAsync(batch.Rows, [], cancellationToken) + batch.Stamp;

    public async IAsyncEnumerable<string> DownloadAsync(
        IEnumerable<string> rows, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        yield return await WriteAsync(rows, [], cancellationToken);
    }

    public async IAsyncEnumerable<string> ResumeAsync(
        IEnumerable<string> rows, int received, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var letter in Note(rows).Skip(received))
        {
            yield return $"{letter}";
            await Task.Delay(Second, time, cancellationToken);
        }
    }

    public ValueTask<string> UploadAsync(IEnumerable<string> rows, IAsyncEnumerable<int> input, CancellationToken cancellationToken) =>
        WriteAsync(rows, [], cancellationToken);

    public IAsyncEnumerable<string> ConverseAsync(
        IEnumerable<string> rows, IAsyncEnumerable<int> input, CancellationToken cancellationToken) =>
        DownloadAsync(rows, cancellationToken);

    public async IAsyncEnumerable<Cursor> CountAsync(Cursor? last, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Note([]);
        for (var position = (last?.Position ?? 0) + 1; position <= 3; position++)
        {
            yield return new Cursor { Position = position };
            await Task.Delay(Second, time, cancellationToken);
        }
    }

    private string Note(IEnumerable<string> rows)
    {
        var seen = string.Concat(rows) + new RpcContextAccessor().Context!.RequestMetadata["late"];
        runs.Enqueue((replica.Name, seen));
        return seen;
    }
}
