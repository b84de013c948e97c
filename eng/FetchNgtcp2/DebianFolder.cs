namespace FetchNgtcp2;

/// <summary>Reads a folder with one of Debian's packages for each library.</summary>
internal static class DebianFolder
{
    public static async Task<LibraryBuild> ReadAsync(string folder)
    {
        var packages = new List<DebianPackage>();
        foreach (var library in Library.All)
        {
            if (Directory.GetFiles(folder, library.GetDebName("*")) is not [var file])
            {
                throw new SourceException($"it must have exactly one {library.GetDebName("VERSION")}");
            }

            var deb = await BoundedReader.ReadFileAsync(file);
            packages.Add(await DebianPackage.ReadAsync(library, deb, Path.GetFileName(file)));
        }

        return LibraryBuild.From(packages);
    }
}
