namespace RpcNet.TestKit;

/// <summary>Packs what has been built in the <see cref="Repository"/>.</summary>
public static class WorkTreePackages
{
    private static readonly TimeSpan TurnLimit = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Packing rewrites files in each project's obj folder. So only one pack runs at a time, across all test processes.
    /// </summary>
    /// <param name="project">A project, a solution or a solution filter.</param>
    public static async Task PackAsync(string project, string output, params string[] options)
    {
        using var turn = await TakeTurnAsync();

        // MSBuild splits a property at each comma.
        await Shell.RunAsync("dotnet",
        [
            "pack", project, "--no-build", "-c", Repository.Configuration, "-m:1",
            $"-p:PackageOutputPath={output.Replace(",", "%2C")}", .. options,
        ]);
    }

    private static async Task<FileStream> TakeTurnAsync()
    {
        var folder = Directory.CreateDirectory(Path.Combine(Repository.Root, "artifacts")).FullName;
        FileStream? turn = null;
        await Eventually.NothingMissing(() => Task.FromResult(TryLock()), TurnLimit);
        return turn!;

        string? TryLock()
        {
            try
            {
                turn = File.Open(Path.Combine(folder, "pack.lock"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
                return null;
            }
            catch (IOException e)
            {
                return $"the end of another test's pack: {e.Message}";
            }
        }
    }
}
