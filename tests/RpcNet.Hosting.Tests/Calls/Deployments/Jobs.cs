using System.Runtime.CompilerServices;
using PolyType;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

public enum JobKind
{
    Write,
    Read,

    /// <summary>As <see cref="Write"/>, with a request that needs a stream of its own.</summary>
    LargeWrite,
    Download,
    Resumable,
    Upload,
    Converse,
}

/// <param name="Kind">Which method to call.</param>
/// <param name="Milliseconds">How long the handler takes. A response stream takes it after its first item.</param>
/// <param name="Id">Identifies the call.</param>
/// <param name="Throws">Whether the handler throws an exception of its own.</param>
[GenerateShape]
public sealed partial record Job(JobKind Kind = JobKind.Write, int Milliseconds = 0, int Id = 0, bool Throws = false)
{
    internal bool IsIdempotent => Kind is JobKind.Read or JobKind.Resumable;
}

/// <summary>Each method answers with its worker's name.</summary>
[RpcService("tests.calls.Jobs")]
[RpcError<ClosedException>]
public interface IJobs
{
    ValueTask<string> WriteAsync(Job job, byte[] data, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    ValueTask<string> ReadAsync(Job job, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> DownloadAsync(Job job, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ResumeAsync(Job job, [RpcResume] int received = 0, CancellationToken cancellationToken = default);

    ValueTask<string> UploadAsync(Job job, IAsyncEnumerable<int> input, CancellationToken cancellationToken = default);

    IAsyncEnumerable<string> ConverseAsync(Job job, IAsyncEnumerable<int> input, CancellationToken cancellationToken = default);
}

/// <summary>What only upgraded workers have.</summary>
[RpcService("tests.calls.Newer")]
public interface INewer
{
    ValueTask<string> CountAsync(IAsyncEnumerable<int> input, CancellationToken cancellationToken = default);

    ValueTask<byte[]> FillAsync(int bytes, CancellationToken cancellationToken = default);
}

internal sealed class Jobs(Deployment deployment, Replica replica, TimeProvider time) : IJobs, INewer
{
    public ValueTask<string> WriteAsync(Job job, byte[] data, CancellationToken cancellationToken) => ReadAsync(job, cancellationToken);

    public async ValueTask<string> ReadAsync(Job job, CancellationToken cancellationToken) => await DownloadAsync(job, cancellationToken).LastAsync(cancellationToken);

    public IAsyncEnumerable<string> ResumeAsync(Job job, int received, CancellationToken cancellationToken) => DownloadAsync(job, cancellationToken).Skip(received);

    public IAsyncEnumerable<string> DownloadAsync(Job job, CancellationToken cancellationToken) => ConverseAsync(job, JobCalls.Input(), cancellationToken);

    public ValueTask<string> UploadAsync(Job job, IAsyncEnumerable<int> input, CancellationToken cancellationToken) =>
        ConverseAsync(job, input, cancellationToken).LastAsync(cancellationToken);

    public async IAsyncEnumerable<string> ConverseAsync(Job job, IAsyncEnumerable<int> input, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        deployment.Runs.Enqueue((job, replica.Name));
        Interlocked.Increment(ref replica.Running);
        try
        {
            await deployment.OnJob(replica, job, cancellationToken);
            Assert.Equal([1, 2, 3], await input.ToListAsync(cancellationToken));
            yield return job.Throws ? throw new InvalidOperationException("The application's own.") : "first";
            await Task.Delay(TimeSpan.FromMilliseconds(job.Milliseconds), time, cancellationToken);
            await deployment.AfterJob(replica, job, cancellationToken);
            yield return replica.Name;
        }
        finally
        {
            Interlocked.Decrement(ref replica.Running);
        }
    }

    public ValueTask<string> CountAsync(IAsyncEnumerable<int> input, CancellationToken cancellationToken) => UploadAsync(new Job(), input, cancellationToken);

    public ValueTask<byte[]> FillAsync(int bytes, CancellationToken cancellationToken) => new(new byte[bytes]);
}

internal static class JobCalls
{
    private static readonly byte[] Large = new byte[20_000];

    /// <summary>Makes the call that the job names, and returns the worker that finished it.</summary>
    public static async Task<string> RunAsync(this IJobs client, Job job, CancellationToken token = default) => job.Kind switch
    {
        JobKind.Write => await client.WriteAsync(job, [], token),
        JobKind.LargeWrite => await client.WriteAsync(job, Large, token),
        JobKind.Read => await client.ReadAsync(job, token),
        JobKind.Upload => await client.UploadAsync(job, Input(), token),
        JobKind.Download => await ReadWholeAsync(client.DownloadAsync(job, token)),
        JobKind.Resumable => await ReadWholeAsync(client.ResumeAsync(job, 0, token)),
        _ => await ReadWholeAsync(client.ConverseAsync(job, Input(), token)),
    };

    /// <summary>An input that can be read only once, as from a socket or a channel.</summary>
    public static IAsyncEnumerable<int> Input()
    {
        var next = 0;
        return AsyncEnumerable.Range(0, 3).Select(_ => ++next);
    }

    private static async Task<string> ReadWholeAsync(IAsyncEnumerable<string> stream) =>
        await stream.ToListAsync() is ["first", not "first" and var worker] ? worker : throw new InvalidOperationException("The stream has a gap or a repetition.");
}
