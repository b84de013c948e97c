namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The patterns, as an RpcNet contract.</summary>
[RpcService("benchmark.Patterns")]
public interface IPatterns
{
    Task<Note> EchoAsync(Note note, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Note> ChatAsync(IAsyncEnumerable<Note> notes, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Note> ListAsync(long count, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Note> GenerateAsync(CancellationToken cancellationToken = default);

    Task<Page> GetPageAsync(long number, CancellationToken cancellationToken = default);

    Task<Note> FindAsync(long number, CancellationToken cancellationToken = default);

    Task<Note> WaitAsync(Note note, CancellationToken cancellationToken = default);

    Task<Stream> DownloadAsync(CancellationToken cancellationToken = default);
}

public sealed record Note(long Number, string Text);

public sealed record Page(long Number, byte[] Content);
