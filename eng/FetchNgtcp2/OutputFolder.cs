using System.Diagnostics;

namespace FetchNgtcp2;

/// <summary>The folder artifacts/ngtcp2, locked against other builds. Its subfolder "files" is whole or absent.</summary>
internal sealed class OutputFolder(string root, Manifest pinned, FileStream lockFile) : IDisposable
{
    // Debian's suite that has the pinned build. eng/pack.sh gives it to scanners.
    private const string Suite = "forky";

    // Longer than another build's downloads can take.
    private static readonly TimeSpan LockTimeout = TimeSpan.FromMinutes(10);

    // On Windows, a virus scanner keeps new files open for a moment, and their folder can't be renamed meanwhile.
    private static readonly TimeSpan RenameTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _files = Path.Combine(root, "files");
    private readonly string _staging = Path.Combine(root, "work");

    // Says which pin the files were fetched for. The build and the scripts read it, also those of earlier releases.
    private string Choice => $"{Suite} {pinned.Version}\n";

    public static async Task<OutputFolder> LockAsync(string root, Manifest pinned)
    {
        var path = Path.Combine(Directory.CreateDirectory(root).FullName, "lock");
        FileStream? lockFile = null;
        await RetryAsync(
            () => lockFile = File.Open(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None), LockTimeout);
        return new OutputFolder(root, pinned, lockFile!);
    }

    public bool IsFilled(bool needsPinned)
    {
        if (!needsPinned)
        {
            return HasText("choice", Choice);
        }

        return HasText("choice", Choice) && HasText("manifest.txt", pinned.ToString()) && Library.All.All(HasPinned);
    }

    /// <summary>Files for an earlier pin may lack a fix, so they go even if no source has the new ones.</summary>
    public void RemoveOutdatedFiles()
    {
        if (!HasText("choice", Choice))
        {
            Delete(_files);
        }
    }

    /// <exception cref="SourceException">This machine can't load the build.</exception>
    public async Task FillAsync(LibraryBuild build)
    {
        Delete(_staging);
        try
        {
            Stage(build);
            var libraries = Library.All.Select(library => Path.Combine(_staging, library.Path));
            if (!pinned.Matches(build) && LoaderCheck.FindMissingVersion(libraries) is { } missing)
            {
                throw new SourceException($"this machine can't load {build.Version}: {missing}");
            }

            Delete(_files);
            await RetryAsync(() => Directory.Move(_staging, _files), RenameTimeout);

            // Left by eng/fetch-ngtcp2.sh.
            File.Delete(Path.Combine(root, "failure"));
        }
        finally
        {
            Delete(_staging);
        }
    }

    public void Dispose() => lockFile.Dispose();

    private static async Task RetryAsync(Action action, TimeSpan timeout)
    {
        var watch = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                action();
                return;
            }
            catch (IOException) when (watch.Elapsed < timeout)
            {
                await Task.Delay(RetryInterval);
            }
        }
    }

    private static void Delete(string folder)
    {
        if (Directory.Exists(folder))
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private void Stage(LibraryBuild build)
    {
        foreach (var (library, content) in build.Files)
        {
            var file = new FileInfo(Path.Combine(_staging, library.Path));
            file.Directory!.Create();
            File.WriteAllBytes(file.FullName, content);
        }

        File.WriteAllBytes(Path.Combine(_staging, "runtimes", LibraryBuild.LicenseName), build.License);
        File.WriteAllText(Path.Combine(_staging, "manifest.txt"), Manifest.Of(build).ToString());
        File.WriteAllText(Path.Combine(_staging, "choice"), Choice);
    }

    private bool HasText(string name, string text)
    {
        var file = Path.Combine(_files, name);
        return File.Exists(file) && File.ReadAllText(file) == text;
    }

    private bool HasPinned(Library library)
    {
        var file = Path.Combine(_files, library.Path);
        return File.Exists(file) && pinned.Contains(library, File.ReadAllBytes(file));
    }
}
