namespace RpcNet.AI.Tests;

/// <summary>The working tree.</summary>
internal static class Repository
{
    public static string Root { get; } = Find(new DirectoryInfo(AppContext.BaseDirectory));

    private static string Find(DirectoryInfo folder) => File.Exists(Path.Combine(folder.FullName, "RpcNet.sln")) ? folder.FullName : Find(folder.Parent!);
}
