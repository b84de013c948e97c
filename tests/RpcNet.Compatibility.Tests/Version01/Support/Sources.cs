using System.Text.RegularExpressions;

namespace RpcNet.Compatibility.Tests.Version01.Support;

/// <summary>The files of version 0.1, from the repository's history.</summary>
internal static partial class Sources
{
    private const string Commit = "55d545a8ece0b9b153083600f0552fc2e2335e29";

    public static string UpgradePage { get; } = File.ReadAllText(Path.Combine(Repository.Root, "docs", "operate", "upgrade.md"));

    public static Task<string> ReadAsync(string path) => GitAsync("show", $"{Commit}:{path}");

    public static async Task<string[]> ListAsync(params string[] paths) =>
        (await GitAsync(["ls-tree", "-r", "--name-only", Commit, .. paths])).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public static async Task<(string Path, string Text)[]> ReadAllAsync(params string[] paths) =>
        await Task.WhenAll((await ListAsync(paths)).Select(static async path => (path, await ReadAsync(path))));

    /// <summary>Returns the C# blocks of a page.</summary>
    public static async Task<string[]> ReadCodeAsync(string page) => [.. CodeBlock().Matches(await ReadAsync(page)).Select(static m => m.Groups[1].Value)];

    private static Task<string> GitAsync(params string[] arguments)
    {
        Needs.History();
        return Shell.RunAsync(
            new("git", ["-C", Repository.Root, .. arguments]) { StandardOutputEncoding = System.Text.Encoding.UTF8 },
            TestDefaults.ProgramLimit);
    }

    [GeneratedRegex("^```csharp[^\n]*\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex CodeBlock();
}
