using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace RpcNet.AspNetCore.Services;

/// <summary>Decides which bytes of a Stream result a request asks for, and which of them its response has.</summary>
/// <remarks>
/// Only the call's first chunk tells the file's length and version. So the first call starts where the Range header suggests. If the
/// response needs other bytes, as for a suffix or a file that has changed, the request makes another call.
/// </remarks>
internal sealed class Download
{
    private readonly HttpContext _http;
    private readonly bool _hasRanges;

    /// <summary>Whether the offset travels as the argument with [RpcResume]. Otherwise the server seeks.</summary>
    private readonly bool _hasOffset;

    /// <summary>The response's headers before any call, if there can be a second one.</summary>
    private readonly KeyValuePair<string, StringValues>[] _headers = [];
    private long _start;
    private long? _count;
    private bool _isFirstCall = true;
    private bool _needsAnotherCall;
    private bool _endsEarly;
    private long _unwanted;

    /// <summary>The bytes that the response still lacks; null without a length.</summary>
    private long? _missing;

    public Download(HttpContext http, HttpMethodModel model)
    {
        _http = http;

        // A URL with an offset of its own stands for the rest of a file.
        _hasOffset = model is { IsGet: true, Resume.StartsAtZero: true } && !http.Request.Query.ContainsKey(model.Resume.Member.Name);
        _hasRanges = _hasOffset || model is { IsGet: true, Resume: null };
        if (HttpMethods.IsHead(http.Request.Method))
        {
            _count = 0;
        }
        else if (_hasRanges && http.Request.GetTypedHeaders().Range?.Ranges.ToArray() is [var range])
        {
            _headers = [.. http.Response.Headers];
            if (range.From is { } from)
            {
                _start = from;
                _count = range.To is { } to and < long.MaxValue ? to - from + 1 : null;
            }
        }
    }

    /// <summary>The JSON of the argument with [RpcResume]; null if the request has its own.</summary>
    public string? ResumeArgument => _hasOffset ? _start.ToString(CultureInfo.InvariantCulture) : null;

    public StreamRange Range =>
        new(_hasOffset ? 0 : _start, _count) { NeedsOneVersion = !HttpMethods.IsPost(_http.Request.Method) };

    /// <summary>Whether the response needs no more chunks of this call.</summary>
    public bool HasEnough => _needsAnotherCall || (_endsEarly && _missing == 0);

    /// <summary>Whether the stream has a length of 0 and no bytes so far. The headers then wait, to get that length if it's true.</summary>
    public bool SeemsEmpty { get; private set; }

    /// <summary>A caller takes a response with all its bytes for a success, so this one is sent when the call has succeeded.</summary>
    public byte[] LastByte { get; private set; } = [];

    /// <summary>Sets the response's status and headers. Returns false instead if this call doesn't have the right bytes.</summary>
    public async ValueTask<bool> TryBeginAsync(StreamInfo? file)
    {
        var isFollowed = file is { HasRange: true };
        var canStartAnywhere = _hasOffset || isFollowed;
        var start = canStartAnywhere ? _start : 0;

        // An empty rest says nothing about the whole, and the files of /proc claim to be empty.
        var length = file?.Length > 0 ? file.Length + (_hasOffset ? _start : 0) : null;
        if (length is null && start > 0)
        {
            return CallAgain(start: 0);
        }

        var hasRanges = _hasRanges && length is not null && canStartAnywhere;
        var answer = await FileHeaders.FindAsync(_http, file, length, hasRanges).ConfigureAwait(false);
        var isSuccess = answer.StatusCode is StatusCodes.Status200OK or StatusCodes.Status206PartialContent;
        if (isSuccess && !HttpMethods.IsHead(_http.Request.Method))
        {
            var from = answer.GetTypedHeaders().ContentRange?.From ?? 0;
            var isCutShort = isFollowed && _count < answer.ContentLength;
            if (_isFirstCall && (from != start || isCutShort))
            {
                return CallAgain(from);
            }

            // The file has changed between two calls.
            if (from < start)
            {
                return CallAgain(start: 0);
            }

            _unwanted = from - start;
            _missing = answer.ContentLength;
            _endsEarly = from + _missing < length;
            SeemsEmpty = file?.Length == 0;
        }
        else
        {
            _missing = 0;
            _endsEarly = true;
        }

        _http.Response.StatusCode = answer.StatusCode;
        foreach (var (name, value) in answer.Headers)
        {
            _http.Response.Headers[name] = value;
        }

        return true;
    }

    /// <summary>Returns the part of a chunk that can be sent now.</summary>
    /// <exception cref="RpcFaultException">Internal: the stream has more bytes than it has stated.</exception>
    public ReadOnlyMemory<byte> Take(ReadOnlyMemory<byte> chunk)
    {
        var skipped = (int)Math.Min(_unwanted, chunk.Length);
        _unwanted -= skipped;
        chunk = chunk[skipped..];
        SeemsEmpty &= chunk.IsEmpty;
        if (_missing is not { } missing || chunk.IsEmpty)
        {
            return chunk;
        }

        if (chunk.Length > missing && !_endsEarly)
        {
            throw CreateWrongLength("longer");
        }

        chunk = chunk[..(int)Math.Min(chunk.Length, missing)];
        _missing -= chunk.Length;
        if (_missing > 0 || _endsEarly)
        {
            return chunk;
        }

        LastByte = [chunk.Span[^1]];
        return chunk[..^1];
    }

    /// <summary>Notes that the call has no more chunks.</summary>
    /// <exception cref="RpcFaultException">Internal: the stream has fewer bytes than it has stated.</exception>
    public void OnEnded()
    {
        if (_missing > 0)
        {
            throw CreateWrongLength("shorter");
        }

        if (SeemsEmpty)
        {
            _http.Response.ContentLength = 0;
        }
    }

    /// <summary>Returns whether the request must make its call again, and if so, forgets the metadata of the last call.</summary>
    public bool TryRestart()
    {
        if (!_needsAnotherCall)
        {
            return false;
        }

        _needsAnotherCall = false;
        _http.Response.Headers.Clear();
        Array.ForEach(_headers, _http.Response.Headers.Add);
        return true;
    }

    private static RpcFaultException CreateWrongLength(string comparison) =>
        new(RpcStatusCode.Internal, $"The handler's Stream is {comparison} than its Length was when the response began.");

    private bool CallAgain(long start)
    {
        _start = start;
        _count = null;
        _isFirstCall = false;
        _needsAnotherCall = true;
        return false;
    }
}
