using System.IO.IsolatedStorage;
using RpcNet.Core.Tests.Support;

namespace RpcNet.Core.Tests.Client;

[RpcService("tests.v1.Shelf")]
public interface IShelf
{
    Task<Stream> OpenAsync([RpcResume] long offset = 0, CancellationToken cancellationToken = default);
}

/// <summary>A Stream result that resumes is one whole version of its file, or it fails.</summary>
public sealed class ResumedFileTests : IDisposable
{
    private const int Start = 7, Break = 100_000, Size = 300_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("rpcnet-resume-").FullName;
    private readonly byte[] _first = new byte[Size];
    private readonly List<long> _offsets = [];

    public ResumedFileTests() => new Random(1).NextBytes(_first);

    public enum Source
    {
        File,
        NamedFile,
        TaggedPipe,
        DatedMemory,

        /// <summary>The handler returns the stream that it gets from another server.</summary>
        Forwarded,
    }

    public static TheoryData<Source> Sources => new(Enum.GetValues<Source>());

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task SameVersion_GoesOnAtItsOffset(Source source)
    {
        Assert.Equal(_first[Start..], await DownloadAsync(source, new(_first, 1, Break), new(_first, 1)));
        Assert.Equal([Start, Break], _offsets);
    }

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task OtherVersion_ThatBeginsAlike_ArrivesWhole(Source source)
    {
        foreach (var next in (byte[][])[_first, [.. _first, 1, 2], Change(at: Break), Change(at: Start - 1), _first[..Break]])
        {
            Assert.Equal(next[Start..], await DownloadAsync(source, new(_first, 1, Break), new(next, 2)));
            Assert.Equal([Start, Break, Start], _offsets);
        }
    }

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task OtherVersion_ThatBeginsDifferently_Fails(Source source)
    {
        foreach (var next in (byte[][])[Change(at: Start), Change(at: Break - 1), [0, .. _first], _first[..(Break - 1)], []])
        {
            var fault = await Assert.ThrowsAsync<RpcFaultException>(() => DownloadAsync(source, new(_first, 1, Break), new(next, 2)));
            Assert.Equal((RpcStatusCode.Aborted, true), (fault.Status, fault.MayHaveExecuted));
            Assert.Contains("another version of the file", fault.Message);
        }
    }

    [Fact]
    public async Task OtherLength_UnderTheSameVersion_IsCompared()
    {
        var download = DownloadAsync(Source.DatedMemory, new(_first, 1, Break), new([0, .. _first], 1));

        Assert.Equal(RpcStatusCode.Aborted, (await Assert.ThrowsAsync<RpcFaultException>(() => download)).Status);
    }

    [Fact]
    public async Task Comparison_ThatBreaks_StartsAgain_AndItsVersionCountsAfterwards()
    {
        var next = Change(at: Break);
        Copy[] copies = [new(_first, 1, Break), new(next, 2), new(next, 2, Break / 2), new(next, 2, 2 * Break)];

        Assert.Equal(next[Start..], await DownloadAsync(Source.File, [.. copies, new(next, 2)]));
        Assert.Equal([Start, Break, Start, Start, 2 * Break], _offsets);
        await Assert.ThrowsAsync<RpcFaultException>(() => DownloadAsync(Source.File, [.. copies, new(_first, 1)]));
    }

    [Fact]
    public async Task Log_ThatGrowsBetweenManyBreaks_Arrives()
    {
        Copy[] copies = [.. Enumerable.Range(1, 8).Select(i => new Copy(_first[..(Size - 8 + i)], i, i * 40_000))];

        // A resumed call opens each later copy twice.
        var bytes = await DownloadAsync(Source.File, [.. copies.SelectMany(static copy => new[] { copy, copy }).Skip(1)]);

        Assert.Equal(_first[Start..], bytes);
    }

    [Fact]
    public async Task File_WithoutAHandle_IsSent()
    {
        using var store = IsolatedStorageFile.GetUserStoreForAssembly();
        var name = $"{Guid.NewGuid()}";
        var file = store.CreateFile(name);
        file.WriteByte(42);
        file.Position = 0;
        await using var fixture = await RpcFixture.StartAsync(services: map => map.AddService<IShelf>(new Shelf(async _ => file)));

        await using var result = await fixture.Channel.CreateClient<IShelf>().OpenAsync(0, Token);

        Assert.Equal((42, -1), (result.ReadByte(), result.ReadByte()));
        store.Remove();
    }

    private byte[] Change(int at) => [.. _first[..at], (byte)~_first[at], .. _first[(at + 1)..]];

    /// <param name="copies">What each run of the handler finds. The last one stays.</param>
    private async Task<byte[]> DownloadAsync(Source source, params Copy[] copies)
    {
        _offsets.Clear();
        var shelf = new Shelf(async offset =>
        {
            var copy = copies[Math.Min(_offsets.Count, copies.Length - 1)];
            _offsets.Add(offset);
            return Open(source, copy, offset);
        });
        await using var origin = await RpcFixture.StartAsync(services: map => map.AddService<IShelf>(shelf));

        // Its own call doesn't resume, as if the process that forwards had crashed.
        var once = origin.CreateChannel(static o => new() { Target = o.Target, Tls = o.Tls, Retries = new() { MaxAttempts = 1 } });
        var forwarder = new Shelf(offset => once.CreateClient<IShelf>().OpenAsync(offset, Token));
        await using var front = await RpcFixture.StartAsync(services: map => map.AddService<IShelf>(forwarder));

        await using var result = await (source == Source.Forwarded ? front : origin).Channel.CreateClient<IShelf>().OpenAsync(Start, Token);
        var bytes = new MemoryStream();
        await result.CopyToAsync(bytes, Token);
        return bytes.ToArray();
    }

    private Stream Open(Source source, Copy copy, long offset)
    {
        var modified = new DateTime(2026, 1, copy.Version, 0, 0, 0, DateTimeKind.Utc);
        var metadata = new RpcContextAccessor().Context!.ResponseMetadata;
        if (source is Source.TaggedPipe or Source.DatedMemory)
        {
            metadata.Add(source == Source.TaggedPipe ? "etag" : "last-modified", $"{modified:r}");
            return new BreakingMemory(copy, canSeek: source == Source.DatedMemory) { Position = offset };
        }

        var path = Path.Combine(_folder, $"{Guid.NewGuid()}");
        File.WriteAllBytes(path, copy.Bytes);
        File.SetLastWriteTimeUtc(path, modified);
        var file = new BreakingFile(path, copy) { Position = offset };
        return source == Source.NamedFile ? new RpcFile(file, "name") : file;
    }

    private sealed record Copy(byte[] Bytes, int Version, int BreaksAt = int.MaxValue)
    {
        public Memory<byte> Limit(Memory<byte> buffer, long position) => position < BreaksAt
            ? buffer[..(int)Math.Min(buffer.Length, BreaksAt - position)]
            : throw new RpcFaultException(RpcStatusCode.Unavailable, "gone");
    }

    private sealed class Shelf(Func<long, Task<Stream>> open) : IShelf
    {
        public Task<Stream> OpenAsync(long offset, CancellationToken cancellationToken) => open(offset);
    }

    private sealed class BreakingFile(string path, Copy copy) : FileStream(path, FileMode.Open, FileAccess.Read)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(copy.Limit(buffer, Position), cancellationToken);
    }

    private sealed class BreakingMemory(Copy copy, bool canSeek) : MemoryStream(copy.Bytes)
    {
        public override bool CanSeek => canSeek;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(copy.Limit(buffer, Position), cancellationToken);
    }
}
