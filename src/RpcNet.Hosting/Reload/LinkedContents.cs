using System.Security.Cryptography;

namespace RpcNet.Hosting.Reload;

/// <summary>Identifies the contents of those files of a source that are symbolic links, or lie in a ConfigMap.</summary>
/// <param name="Hashes">The files' paths and hashes. Two versions of a file can have the same length and time.</param>
/// <param name="WrittenAt">When the newest file was written, in UTC.</param>
internal readonly record struct LinkedContents(string Hashes, DateTime WrittenAt)
{
    /// <summary>Stands for a source without links, and for files that can't be read.</summary>
    private static readonly LinkedContents None = new("", DateTime.MinValue);

    public static LinkedContents Read(ReloadingSource source)
    {
        try
        {
            var paths = source.ListFiles().Select(static file => file.PhysicalPath).OfType<string>();
            var files = paths.Where(File.Exists).Where(HasLink).Order(StringComparer.Ordinal).Select(ReadFile).ToList();
            if (files.Count == 0)
            {
                return None;
            }

            return new(string.Join('\n', files.Select(static f => f.Hashes)), files.Max(static f => f.WrittenAt));
        }
        catch (Exception)
        {
            // The application's file provider can throw anything. The source reports it when it loads the files.
            return None;
        }
    }

    private static LinkedContents ReadFile(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        return new($"{path} {Convert.ToHexString(SHA256.HashData(file))}", File.GetLastWriteTimeUtc(file.SafeFileHandle));
    }

    /// <summary>Other links to folders don't count. After a switch of "current", the files belong to the next release.</summary>
    private static bool HasLink(string path)
    {
        if (new FileInfo(path).LinkTarget is not null)
        {
            return true;
        }

        for (var part = path; part is not null; part = Path.GetDirectoryName(part))
        {
            string[] names = [Path.GetFileName(part), .. new FileInfo(part).LinkTarget?.Split('/', '\\') ?? []];
            if (names.Contains("..data"))
            {
                return true;
            }
        }

        return false;
    }
}
