using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace AspNetCore.Tests.GrpcAndHttp.Browsers;

/// <summary>A Stream result is a file over HTTP, from a local service and from a worker.</summary>
public sealed class DownloadTests : IAsyncLifetime
{
    private const string Name = "Müller \"1\"; 100%\r\n.pdf";
    private const string Tag = "\"v1\"";

    private static readonly DateTimeOffset Modified = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly string[] Compared = ["Content-Length", "Content-Type", "Content-Range", "Content-Disposition", "Accept-Ranges"];

    private readonly Stacks _stacks = new();
    private readonly byte[] _bytes = new byte[200_000];
    private readonly string _path = Path.GetTempFileName();
    private Deployment _deployment = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private Site[] Sites => [_deployment.Worker, _deployment.Front];

    public async ValueTask InitializeAsync()
    {
        new Random(1).NextBytes(_bytes);
        await File.WriteAllBytesAsync(_path, _bytes, Token);
        _deployment = _stacks.CreateDeployment(use: app => app.MapMethods(
            "/twin", ["GET", "HEAD"], () => Results.File(_bytes, "application/pdf", Name, true, Modified, new EntityTagHeaderValue(Tag))));
        await _deployment.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _deployment.DisposeAsync();
        File.Delete(_path);
    }

    [Theory]
    [InlineData("Open", true)]
    [InlineData("OpenAt", true)]
    [InlineData("OpenAt", false)]
    public async Task File_WithAnyConditions_IsAnsweredAsByAMinimalApi(string method, bool canSeek)
    {
        _stacks.Metadata = new RpcMetadata { { "etag", Tag }, { "last-modified", $"{Modified:r}" }, { "x-own", "1" } };
        _stacks.Open = () => new RpcFile(canSeek ? new MemoryStream(_bytes) : Stacks.Unseekable(_bytes), Name, "application/pdf", 200_000);
        string[] ranges =
        [
            "", "bytes=0-99", "bytes=0-0", "bytes=0-", "bytes=70000-", "bytes=65535-140000", "bytes=199999-", "bytes=100-999999",
            "bytes=-100", "bytes=-999999", "bytes=200000-", "bytes=300000-300001", "bytes=0-1,5-6", "bytes=9-1", "pages=1-2", "nonsense",
            "bytes=0-9223372036854775807",
        ];
        string[] conditions =
        [
            "", $"If-Range: {Tag}", "If-Range: \"v0\"", $"If-Range: {Modified:r}", $"If-Range: {Modified.AddDays(-1):r}",
            $"If-None-Match: {Tag}", "If-Match: \"v0\"",
        ];
        foreach (var (range, condition) in ranges.SelectMany(_ => conditions, static (range, condition) => (range, condition)))
        {
            foreach (var verb in (HttpMethod[])[HttpMethod.Get, HttpMethod.Head])
            {
                var expected = await DescribeAsync(Sites[0], "/twin");
                foreach (var site in Sites)
                {
                    Assert.Equal(expected, await DescribeAsync(site, $"/doors.v1.Archive/{method}"));
                }

                async Task<string> DescribeAsync(Site site, string path)
                {
                    using var response = await SendAsync(site, verb, path, range == "" ? "" : $"Range: {range}", condition);
                    Assert.Equal(path == "/twin" ? null : "1", Header(response, "x-own"));
                    var body = await response.Content.ReadAsByteArrayAsync(Token);
                    var headers = response.IsSuccessStatusCode ? Compared : ["Content-Range"];
                    var hash = Convert.ToHexString(System.Security.Cryptography.SHA1.HashData(body));
                    var values = string.Join('|', headers.Select(name => Header(response, name)));
                    return $"{verb} {range} {condition}: {response.StatusCode} {values} {hash}";
                }
            }
        }

        Assert.All(Sites, static site => Assert.False(site.Log.Has(6000) || site.Log.Has(1101)));
    }

    [Fact]
    public async Task File_OnDisk_CanBeResumedUntilItChanges()
    {
        _stacks.Open = () => new FileStream(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        foreach (var (site, method) in Sites.Zip((string[])["Open", "OpenAt"]))
        {
            var path = $"/doors.v1.Archive/{method}";
            using var whole = await SendAsync(site, HttpMethod.Get, path);
            Assert.Equal(("200000", null), (Header(whole, "Content-Length"), Header(whole, "Content-Disposition")));
            _stacks.Opened.Clear();

            using var rest = await SendAsync(site, HttpMethod.Get, path, "Range: bytes=150000-", $"If-Range: {whole.Headers.ETag}");
            Assert.Equal(_bytes[150_000..], await rest.Content.ReadAsByteArrayAsync(Token));
            Assert.Single(_stacks.Opened);

            File.SetLastWriteTimeUtc(_path, File.GetLastWriteTimeUtc(_path).AddMilliseconds(10));
            using var changed = await SendAsync(site, HttpMethod.Get, path, "Range: bytes=150000-", $"If-Range: {whole.Headers.ETag}");
            Assert.Equal(_bytes, await changed.Content.ReadAsByteArrayAsync(Token));
        }
    }

    [Theory]
    [InlineData("etag", "abc", "\"abc\"", HttpStatusCode.PartialContent)]
    [InlineData("etag", "abc", "abc", HttpStatusCode.OK)]
    [InlineData("etag", "abc", "Fri, 02 Jan 2026 03:04:05 GMT", HttpStatusCode.OK)]
    [InlineData("x-none", "", "\"abc\"", HttpStatusCode.OK)]
    public async Task IfRange_ThatCannotBeChecked_GetsTheWholeFile(string key, string value, string condition, HttpStatusCode status)
    {
        _stacks.Metadata = new RpcMetadata { { key, value } };
        _stacks.Open = () => new RpcFile(new MemoryStream(_bytes), name: "");
        using var response = await SendAsync(
            Sites[1], HttpMethod.Get, "/doors.v1.Archive/Open", "Range: bytes=9-", $"If-Range: {condition}");

        Assert.Equal((status, key == "etag" ? "\"abc\"" : null), (response.StatusCode, Header(response, "ETag")));
        Assert.Equal("attachment", response.Content.Headers.ContentDisposition!.DispositionType);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Download_ThatResumes_NeverJoinsTwoVersions(bool changes)
    {
        _stacks.Open = () =>
        {
            var isFirst = _stacks.Opened.Count == 1;
            File.SetLastWriteTimeUtc(_path, Modified.UtcDateTime.AddSeconds(changes && !isFirst ? 1 : 0));
            return isFirst ? new Breaking(_path) : File.OpenRead(_path);
        };

        var download = Sites[1].Http.GetByteArrayAsync("/doors.v1.Archive/OpenAt", Token);

        Assert.Equal(changes, await Record.ExceptionAsync(async () => Assert.Equal(_bytes, await download)) is HttpRequestException);
        Assert.Equal(!changes, download.IsCompletedSuccessfully);
        Assert.Equal(2, _stacks.Opened.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Post_ThatResumesWithAnotherCopy_ComparesItsBytes(bool changes)
    {
        _stacks.Open = () =>
        {
            var isFirst = _stacks.Opened.Count == 1;
            if (_stacks.Opened.Count == 2)
            {
                File.WriteAllBytes(_path, changes ? new byte[_bytes.Length] : _bytes);
                File.SetLastWriteTimeUtc(_path, Modified.UtcDateTime);
            }

            return isFirst ? new Breaking(_path) : File.OpenRead(_path);
        };

        var failure = await Record.ExceptionAsync(async () =>
        {
            using var response = await Sites[1].Http.PostAsync("/doors.v1.Archive/OpenAt", content: null, Token);
            Assert.Equal(_bytes, await response.Content.ReadAsByteArrayAsync(Token));
        });

        Assert.Equal(changes ? typeof(HttpRequestException) : null, failure?.GetType());
    }

    [Theory]
    [InlineData("GET", "Open")]
    [InlineData("GET", "OpenAt")]
    [InlineData("POST", "Open")]
    public async Task File_ThatIsEmpty_HasItsLength(string verb, string method)
    {
        await File.WriteAllBytesAsync(_path, [], Token);
        _stacks.Open = () => new RpcFile(File.OpenRead(_path), "empty.txt");
        foreach (var site in Sites)
        {
            using var response = await SendAsync(site, new HttpMethod(verb), $"/doors.v1.Archive/{method}");
            Assert.Equal((HttpStatusCode.OK, "0"), (response.StatusCode, Header(response, "Content-Length")));
            Assert.Equal("empty.txt", response.Content.Headers.ContentDisposition!.FileName);
        }
    }

    [Fact]
    public async Task Range_ThatCannotApply_GetsTheWholeStream()
    {
        foreach (var site in Sites)
        {
            _stacks.Open = () => Stacks.Unseekable(_bytes);
            await AssertWholeAsync(HttpMethod.Get, "Open", _bytes, length: null);
            await AssertWholeAsync(HttpMethod.Get, "OpenAt", _bytes, length: null);
            _stacks.Open = () => new RpcFile(Stacks.Unseekable(_bytes), length: _bytes.Length);
            await AssertWholeAsync(HttpMethod.Get, "Open", _bytes, "200000");
            _stacks.Open = () => new MemoryStream(_bytes);
            await AssertWholeAsync(HttpMethod.Post, "Open", _bytes, "200000");
            await AssertWholeAsync(HttpMethod.Get, "OpenAt?offset=1000", _bytes[1000..], "199000");
            _stacks.Open = () => new Misstating(_bytes, length: 0);
            await AssertWholeAsync(HttpMethod.Get, "Open", _bytes, length: null);

            async Task AssertWholeAsync(HttpMethod verb, string method, byte[] expected, string? length)
            {
                using var response = await SendAsync(site, verb, $"/doors.v1.Archive/{method}", "Range: bytes=10-19");
                Assert.Equal((HttpStatusCode.OK, null), (response.StatusCode, Header(response, "Accept-Ranges")));
                Assert.Equal(length, Header(response, "Content-Length"));
                Assert.Equal(length is null ? "no" : null, Header(response, "X-Accel-Buffering"));
                Assert.Equal(expected, await response.Content.ReadAsByteArrayAsync(Token));
            }
        }
    }

    [Theory]
    [InlineData(199_999, false)]
    [InlineData(65_536, false)]
    [InlineData(200_001, false)]
    [InlineData(200_000, true)]
    public async Task Stream_WithAWrongLengthOrALateFailure_NeverLooksComplete(long length, bool failsAtEnd)
    {
        _stacks.Open = () => new Misstating(_bytes, length) { FailsAtEnd = failsAtEnd };
        foreach (var site in Sites)
        {
            await Assert.ThrowsAsync<HttpRequestException>(() => site.Http.GetByteArrayAsync("/doors.v1.Archive/Open", Token));
        }
    }

    [Fact]
    public async Task File_ThatGrows_EndsAtTheStatedLength()
    {
        _stacks.Open = () => new Growing(_path);
        foreach (var site in Sites)
        {
            var expected = await File.ReadAllBytesAsync(_path, Token);
            Assert.Equal(expected, await site.Http.GetByteArrayAsync("/doors.v1.Archive/Open", Token));
        }
    }

    [Theory]
    [InlineData("attachment; filename=\"Müller 5%.pdf\"", "attachment", "Müller 5%.pdf")]
    [InlineData("inline; filename=Müller.pdf", "inline", "Müller.pdf")]
    [InlineData("attachment; filename=\"a\r\nSet-Cookie: b\"", "attachment", "a\r\nSet-Cookie: b")]
    public async Task Disposition_InMetadata_KeepsItsName(string text, string type, string name)
    {
        _stacks.Metadata = new RpcMetadata { { "content-disposition", text }, { "location", "/files/ü" } };
        _stacks.Open = () => new RpcFile(new MemoryStream(_bytes), contentType: "text/html\r\nSet-Cookie: b");
        foreach (var site in Sites)
        {
            using var response = await SendAsync(site, HttpMethod.Post, "/doors.v1.Archive/Open");
            var disposition = response.Content.Headers.ContentDisposition!;
            Assert.Equal((type, name), (disposition.DispositionType, disposition.FileNameStar));
            Assert.Equal(("application/octet-stream", "/files/%C3%BC"), (Header(response, "Content-Type"), Header(response, "Location")));
        }
    }

    private static string? Header(HttpResponseMessage response, string name) =>
        response.Headers.NonValidated.TryGetValues(name, out var values)
        || response.Content.Headers.NonValidated.TryGetValues(name, out values)
            ? values.ToString()
            : null;

    private static async Task<HttpResponseMessage> SendAsync(Site site, HttpMethod verb, string path, params string[] headers)
    {
        using var request = new HttpRequestMessage(verb, path);
        foreach (var header in headers.Where(static h => h != "").Select(static h => h.Split(": ", 2)))
        {
            request.Headers.TryAddWithoutValidation(header[0], header[1]);
        }

        return await site.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
    }

    private sealed class Misstating(byte[] bytes, long length) : MemoryStream(bytes)
    {
        public bool FailsAtEnd { get; init; }

        public override long Length => length;

        public override async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellationToken = default)
        {
            var count = await base.ReadAsync(destination, cancellationToken);
            if (count == 0 && FailsAtEnd && !destination.IsEmpty)
            {
                // All bytes have had time to reach the caller.
                await Task.Delay(100, cancellationToken);
                throw new InvalidDataException("The checksum is wrong.");
            }

            return count;
        }
    }

    private sealed class Breaking(string path) : FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            Position > 0 ? throw new RpcFaultException(RpcStatusCode.Unavailable, "gone") : base.ReadAsync(buffer, cancellationToken);
    }

    private sealed class Growing(string path) : FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            File.AppendAllText(Name, "another line\n");
            return base.ReadAsync(buffer, cancellationToken);
        }
    }
}
