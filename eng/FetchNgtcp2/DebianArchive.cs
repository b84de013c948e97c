using System.Formats.Tar;
using System.Globalization;
using System.IO.Compression;
using System.Text;
using SharpCompress.Compressors.Xz;
using SharpCompress.Compressors.ZStandard;

namespace FetchNgtcp2;

/// <summary>
/// The files of a *.deb, which is an ar archive of compressed tar archives (see deb(5)). They stay in memory, so names
/// and links in the archive never reach the file system.
/// </summary>
internal sealed class DebianArchive
{
    // A member of an ar archive starts with a header of text fields.
    private const int HeaderLength = 60;
    private static readonly Range NameField = 0..16;
    private static readonly Range SizeField = 48..58;

    private readonly Dictionary<string, byte[]> _files = [];
    private readonly Dictionary<string, string> _links = [];

    private static ReadOnlySpan<byte> Signature => "!<arch>\n"u8;

    public static async Task<DebianArchive> ReadAsync(byte[] deb, string name)
    {
        if (!deb.StartsWith(Signature))
        {
            throw new SourceException($"{name} isn't a Debian package, but perhaps an error page");
        }

        try
        {
            var archive = new DebianArchive();
            foreach (var (member, content) in ReadMembers(deb).Where(static member => member.Name.Contains(".tar")))
            {
                await using var tar = Decompress(member, content);
                archive.AddEntries(await BoundedReader.ReadAsync(tar, $"the content of {name}"));
            }

            return archive;
        }
        catch (Exception e) when (e is not SourceException)
        {
            // The decoders throw many types of exception for damaged input.
            throw new SourceException($"{name} can't be unpacked: {e.Message}");
        }
    }

    /// <summary>Returns the file whose path ends like this, or null. Follows a link to a file in the same folder.</summary>
    public byte[]? Find(string end)
    {
        var path = _files.Keys.Concat(_links.Keys).FirstOrDefault(path => path.EndsWith(end, StringComparison.Ordinal));
        if (path is null)
        {
            return null;
        }

        if (_links.TryGetValue(path, out var target))
        {
            path = path[..(path.LastIndexOf('/') + 1)] + target;
        }

        return _files.GetValueOrDefault(path);
    }

    private static IEnumerable<(string Name, Stream Content)> ReadMembers(byte[] deb)
    {
        var offset = Signature.Length;
        while (offset + HeaderLength <= deb.Length)
        {
            var header = Encoding.ASCII.GetString(deb, offset, HeaderLength);
            var size = int.Parse(header[SizeField], NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture);
            offset += HeaderLength;
            if (size > deb.Length - offset)
            {
                throw new InvalidDataException("it's cut off");
            }

            yield return (header[NameField].TrimEnd(' ', '/'), new MemoryStream(deb, offset, size));

            // Members start at even offsets.
            offset += size + (size % 2);
        }
    }

    private static Stream Decompress(string member, Stream content) => Path.GetExtension(member) switch
    {
        ".xz" => new XZStream(content),
        ".zst" => new DecompressionStream(content),
        ".gz" => new GZipStream(content, CompressionMode.Decompress),
        ".tar" => content,
        _ => throw new InvalidDataException($"{member} has an unknown compression"),
    };

    private void AddEntries(byte[] tar)
    {
        using var reader = new TarReader(new MemoryStream(tar));
        while (reader.GetNextEntry() is { } entry)
        {
            var path = "/" + entry.Name.TrimStart('.', '/');
            if (entry.EntryType == TarEntryType.SymbolicLink)
            {
                _links[path] = entry.LinkName;
            }
            else if (entry.DataStream is { } data)
            {
                var content = new MemoryStream();
                data.CopyTo(content);
                _files[path] = content.ToArray();
            }
        }
    }
}
