using System.Runtime.InteropServices;

namespace RpcNet.Hosting.Tests.Support;

/// <summary>A folder with one file, which is updated in the way of the kubelet.</summary>
internal sealed class ConfigMapMount(string folder, string name)
{
    private static readonly DateTime SameTime = new(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private int _version;

    public string Folder => folder;

    public string FilePath => Path.Combine(folder, name);

    /// <param name="text">The contents; null leaves the file's link without a target.</param>
    /// <param name="writtenAt">The file's time. By default, all versions have the same.</param>
    public void Swap(string? text, DateTime? writtenAt = null)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The test needs the symbolic links of Unix.");
        var data = Directory.CreateDirectory(Path.Combine(folder, $"..{++_version}"));
        if (text is not null)
        {
            File.WriteAllText(Path.Combine(data.FullName, name), text);
            File.SetLastWriteTimeUtc(Path.Combine(data.FullName, name), writtenAt ?? SameTime);
        }

        var link = Directory.CreateSymbolicLink(Path.Combine(folder, "..data_tmp"), data.Name);
        Assert.Equal(0, Rename(link.FullName, Path.Combine(folder, "..data")));
        if (_version == 1)
        {
            File.CreateSymbolicLink(FilePath, $"..data/{name}");
        }
        else
        {
            Directory.Delete(Path.Combine(folder, $"..{_version - 1}"), recursive: true);
        }
    }

    // .NET can't replace a link to a folder in one step.
    [DllImport("libc", EntryPoint = "rename")]
    private static extern int Rename(string from, string to);
}
