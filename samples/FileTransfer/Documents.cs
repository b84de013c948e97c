using System.Runtime.CompilerServices;
using RpcNet;

namespace FileTransfer;

/// <summary>Converts files to upper case. All workers share one folder, so each can continue the work of another.</summary>
internal sealed partial class Documents(IConfiguration configuration, ILogger<Documents> logger) : IDocuments
{
    private const int Steps = 100;

    private readonly string _folder = Directory.CreateDirectory(configuration["Folder"] ?? "files").FullName;

    public async Task UploadAsync(Guid id, string name, Stream content, CancellationToken cancellationToken)
    {
        LogStart("Receiving", id, 0);
        await using (var file = File.Create(PathOf(id, "in")))
        {
            await content.CopyToAsync(file, cancellationToken);
        }

        // The name is written last, so it shows that the upload is complete.
        await File.WriteAllTextAsync(PathOf(id, "name"), name, cancellationToken);
    }

    [RpcConcurrencyLimit(2)]
    public async IAsyncEnumerable<int> ConvertAsync(Guid id, int done, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        LogStart("Converting", id, done);
        Require(id, "name");
        await using var input = File.OpenRead(PathOf(id, "in"));
        await using var output = new FileStream(PathOf(id, "out"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        var part = new byte[(input.Length / Steps) + 1];

        // The result so far is the checkpoint. A caller that claims more progress can't leave a gap.
        for (var step = (int)Math.Min(done, output.Length / part.Length); step < Steps; step++)
        {
            input.Position = output.Position = (long)step * part.Length;
            var count = await input.ReadAtLeastAsync(part, part.Length, throwOnEndOfStream: false, cancellationToken);
            await ToUpperCaseAsync(part, cancellationToken);
            await output.WriteAsync(part.AsMemory(0, count), cancellationToken);
            await output.FlushAsync(cancellationToken);
            if (step >= done)
            {
                yield return step + 1;
            }
        }
    }

    public async Task<Stream> DownloadAsync(Guid id, long offset, CancellationToken cancellationToken)
    {
        LogStart("Sending", id, offset);
        var name = await File.ReadAllTextAsync(Require(id, "name").FullName, cancellationToken);
        if (Require(id, "out").Length < Require(id, "in").Length)
        {
            throw new RpcFaultException(RpcStatusCode.FailedPrecondition, "The conversion isn't complete.");
        }

        // RpcNet disposes the file when it has been sent.
        var file = new FileStream(PathOf(id, "out"), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        file.Position = Math.Clamp(offset, 0, file.Length);
        return new RpcFile(file, name, "text/plain");
    }

    /// <summary>Stands in for a real converter.</summary>
    private static Task ToUpperCaseAsync(byte[] part, CancellationToken cancellationToken)
    {
        foreach (ref var value in part.AsSpan())
        {
            value = char.IsAsciiLetterLower((char)value) ? (byte)(value - 'a' + 'A') : value;
        }

        return Task.Delay(TimeSpan.FromMilliseconds(50), cancellationToken);
    }

    private string PathOf(Guid id, string kind) => Path.Combine(_folder, $"{id}.{kind}");

    private FileInfo Require(Guid id, string kind) => new FileInfo(PathOf(id, kind)) is { Exists: true } file
        ? file
        : throw new RpcFaultException(RpcStatusCode.NotFound, $"There's no document {id}, or it hasn't been converted.");

    [LoggerMessage(LogLevel.Information, "{Phase} {Id} from {Start}")]
    private partial void LogStart(string phase, Guid id, long start);
}
