using System.IO.Hashing;

namespace RpcNet.Client.Internal;

/// <summary>Keeps a Stream result that resumes from joining two versions of a file.</summary>
/// <remarks>
/// Another length or version doesn't prove that the bytes differ: a log grows, and copies have their own modification times.
/// So the server then opens the file from its start, and sends a hash in place of the bytes that the caller has.
/// </remarks>
/// <param name="needsOneVersion">See <see cref="StreamRange.NeedsOneVersion"/>.</param>
internal sealed class ResumedFile(bool needsOneVersion)
{
    private readonly XxHash3 _hash = new();
    private long _received;
    private long? _length;
    private long? _version;

    /// <summary>How many bytes the next attempt must compare; 0 if it just asks for the rest.</summary>
    public long BytesToCompare { get; private set; }

    /// <summary>Notes bytes that the caller gets.</summary>
    public void Add(RpcStreamChunk chunk)
    {
        _hash.Append(chunk.Bytes.Span);
        _received += chunk.Bytes.Length;
    }

    /// <summary>Takes in what an attempt says about its file. Returns false if the attempt must be made again, to compare.</summary>
    /// <exception cref="RpcFaultException">Aborted: the file has changed, or the call can't rule that out.</exception>
    public bool TryBegin(StreamInfo? file)
    {
        if (BytesToCompare > 0)
        {
            if (file?.Hash != (long)_hash.GetCurrentHashAsUInt64())
            {
                throw CreateChangedFault();
            }

            BytesToCompare = 0;
            _length = file.Length;
            _version = file.Version;
            return true;
        }

        var length = _received + file?.Length;
        if (AreDifferent(_length, length) || AreDifferent(_version, file?.Version))
        {
            if (needsOneVersion)
            {
                throw CreateChangedFault();
            }

            BytesToCompare = _received;
        }

        _length = length ?? _length;
        _version = file?.Version ?? _version;
        return BytesToCompare == 0;
    }

    private static bool AreDifferent(long? earlier, long? later) => earlier is not null && later is not null && earlier != later;

    private static RpcFaultException CreateChangedFault() =>
        new(RpcStatusCode.Aborted, "The Stream can't resume, because its server may have another version of the file.")
        {
            Origin = FaultOrigin.Local,
        };
}
