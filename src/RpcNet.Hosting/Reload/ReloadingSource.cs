using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.FileProviders;

namespace RpcNet.Hosting.Reload;

/// <summary>A source of configuration that reads files, and that the application added with reloadOnChange.</summary>
/// <param name="Provider">Holds the values.</param>
/// <param name="Name">What to call the source in the log.</param>
/// <param name="ListFiles">Returns the files that the source would read now.</param>
internal sealed record ReloadingSource(IConfigurationProvider Provider, string Name, Func<IEnumerable<IFileInfo>> ListFiles)
{
    // The package is optional, so its types are found by name.
    private const string KeyPerFile = "Microsoft.Extensions.Configuration.KeyPerFile";

    /// <summary>Includes chained configurations. It finds nothing in a section, which doesn't reveal its root.</summary>
    public static List<ReloadingSource> FindAll(IConfiguration? configuration)
    {
        if (configuration is not IConfigurationRoot root)
        {
            return [];
        }

        List<ReloadingSource> found = [];
        foreach (var provider in root.Providers)
        {
            if (provider is ChainedConfigurationProvider chained)
            {
                found.AddRange(FindAll(chained.Configuration));
            }
            else if (provider is FileConfigurationProvider { Source: { ReloadOnChange: true, FileProvider: { } files, Path: { } path } })
            {
                found.Add(new ReloadingSource(provider, path, () => [files.GetFileInfo(path)]));
            }
            else if (FindReloadingFolder(provider) is { } folder)
            {
                found.Add(new ReloadingSource(provider, "A folder of AddKeyPerFile", () => folder.GetDirectoryContents("/")));
            }
        }

        return found;
    }

    private static IFileProvider? FindReloadingFolder(IConfigurationProvider provider)
    {
        if (provider.GetType().FullName != $"{KeyPerFile}.KeyPerFileConfigurationProvider")
        {
            return null;
        }

        // With a constant name, the trimmer keeps the properties.
        var source = Type.GetType($"{KeyPerFile}.KeyPerFileConfigurationProvider, {KeyPerFile}")
            ?.GetProperty("Source", BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)?.GetValue(provider);
        var type = Type.GetType($"{KeyPerFile}.KeyPerFileConfigurationSource, {KeyPerFile}");
        if (source is null || type?.GetProperty("ReloadOnChange")?.GetValue(source) is not true)
        {
            return null;
        }

        return type.GetProperty("FileProvider")?.GetValue(source) as IFileProvider;
    }
}
