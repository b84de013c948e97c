using System.IO.Hashing;

namespace RpcNet.Client.Internal;

/// <summary>Keeps a Stream result that resumes from joining two versions of a file.</summary>
/// <remarks>
/// Another length or version doesn't prove that the bytes differ: a log grows, and copies have their own modification times.
/// So the call then reads the file from its start again, and goes on if that begins with the bytes that the caller has.
/// If the server compared the hash instead, a caller could guess the bytes that precede the handler's stream.
/// </remarks>
/// <param name="needsOneVersion">See <see cref="StreamRange.NeedsOneVersion"/>.</param>
internal sealed class ResumedFile(bool needsOneVersion)
{
    private readonly XxHash3 _hash = new();
    private long _received;
    private long? _length;
    private long? _version;

    /// <summary>Whether an attempt must ask for all bytes of the call, and not only for the rest.</summary>
    public bool MustCompare { get; private set; }

    /// <summary>Notes bytes that the caller gets.</summary>
    public void Add(RpcStreamChunk chunk)
    {
        _hash.Append(chunk.Bytes.Span);
        _received += chunk.Bytes.Length;
    }

    /// <summary>Takes in what an attempt says about its file. Returns false if the attempt must be made again, to compare.</summary>
    /// <exception cref="RpcFaultException">Aborted: the file may have changed, and the call needs one version.</exception>
    public bool TryBegin(StreamInfo? file)
    {
        var length = file?.Length + (MustCompare ? 0 : _received);
        var mayHaveChanged = AreDifferent(_length, length) || AreDifferent(_version, file?.Version);
        if (mayHaveChanged && needsOneVersion)
        {
            throw CreateChangedFault();
        }

        if (mayHaveChanged && !MustCompare)
        {
            MustCompare = true;
            return false;
        }

        _length = length ?? _length;
        _version = file?.Version ?? _version;
        return true;
    }

    /// <summary>Moves a resumed attempt to its first byte that the caller lacks. Returns false if it has none.</summary>
    /// <param name="chunks">The attempt, at its first chunk.</param>
    /// <exception cref="RpcFaultException">Aborted: the file doesn't begin with the bytes that the caller has.</exception>
    public async ValueTask<bool> SkipAsync(IAsyncEnumerator<AttemptResult<RpcStreamChunk>> chunks)
    {
        var repeated = new XxHash3();
        var left = MustCompare ? _received : 0;
        do
        {
            var chunk = chunks.Current.Value;
            var count = (int)Math.Min(left, chunk.Bytes.Length);
            repeated.Append(chunk.Bytes.Span[..count]);
            chunk.Skip(count);
            left -= count;
            if (MustCompare && left == 0)
            {
                if (repeated.GetCurrentHashAsUInt64() != _hash.GetCurrentHashAsUInt64())
                {
                    throw CreateChangedFault();
                }

                MustCompare = false;
            }

            // An empty chunk isn't progress. Otherwise the attempts would never run out.
            if (!chunk.Bytes.IsEmpty)
            {
                return true;
            }

            chunk.Release();
        }
        while (await chunks.MoveNextAsync().ConfigureAwait(false));

        return MustCompare ? throw CreateChangedFault() : false;
    }

    private static bool AreDifferent(long? earlier, long? later) => earlier is not null && later is not null && earlier != later;

    private static RpcFaultException CreateChangedFault() =>
        new(RpcStatusCode.Aborted, "The Stream can't resume, because its server now has another version of the file.")
        {
            Origin = FaultOrigin.Local,
        };
}
