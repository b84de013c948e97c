namespace RpcNet.TestKit;

/// <summary>The checkout that the tests were built from.</summary>
public static class Repository
{
    public static string Root { get; } = FindRoot();

    public static string Solution => Path.Combine(Root, "RpcNet.sln");

    /// <summary>The folder of the programs that tests start, relative to <see cref="Root"/>.</summary>
    public static string Assets { get; } = Path.Combine("tests", "assets");

    /// <summary>"Debug" or "Release": the configuration of the running tests.</summary>
    public static string Configuration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    /// <summary>The output folder of a project in <paramref name="folder"/>, such as "samples".</summary>
    /// <param name="root">The sources of the release, which targets .NET 10. Default null: the working tree.</param>
    public static string Binaries(string folder, string project, string? root = null) =>
        Path.Combine(root ?? Root, folder, project, "bin", Configuration, root is null ? "net11.0" : "net10.0");

    /// <summary>The program in <see cref="Binaries"/>.</summary>
    public static string Executable(string folder, string project, string? root = null) =>
        Path.Combine(Binaries(folder, project, root), OperatingSystem.IsWindows() ? $"{project}.exe" : project);

    private static string FindRoot()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, "RpcNet.sln")))
            {
                return folder.FullName;
            }
        }

        throw new InvalidOperationException($"No folder above {AppContext.BaseDirectory} contains RpcNet.sln.");
    }
}
