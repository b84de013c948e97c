using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.FileProviders;

namespace RpcNet.Hosting.Reload;

/// <summary>A source of configuration that reads files, and that the application added with reloadOnChange.</summary>
/// <param name="Provider">Holds the values.</param>
/// <param name="Name">What to call the source in the log.</param>
/// <param name="ListFiles">Returns the files that the source would read now.</param>
internal sealed record ReloadingSource(IConfigurationProvider Provider, string Name, Func<IEnumerable<IFileInfo>> ListFiles)
{
    // The package is optional, so its public types are found by name.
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
        }

        // A key-per-file provider doesn't reveal its source, but a manager lists both in the same order.
        if (root is ConfigurationManager manager)
        {
            foreach (var (source, provider) in manager.Sources.Zip(root.Providers))
            {
                if (FindReloadingFolder(source) is { } folder)
                {
                    found.Add(new ReloadingSource(provider, "A folder of AddKeyPerFile", () => folder.GetDirectoryContents("/")));
                }
            }
        }

        return found;
    }

    private static IFileProvider? FindReloadingFolder(IConfigurationSource source)
    {
        if (source.GetType().FullName != $"{KeyPerFile}.KeyPerFileConfigurationSource")
        {
            return null;
        }

        // With a constant name, the trimmer keeps the properties.
        var type = Type.GetType($"{KeyPerFile}.KeyPerFileConfigurationSource, {KeyPerFile}");
        if (type is null || type.GetProperty("ReloadOnChange")?.GetValue(source) is not true)
        {
            return null;
        }

        return type.GetProperty("FileProvider")?.GetValue(source) as IFileProvider;
    }
}
