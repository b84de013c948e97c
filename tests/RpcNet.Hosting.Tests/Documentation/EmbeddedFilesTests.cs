using System.Text.RegularExpressions;

namespace RpcNet.Hosting.Tests.Documentation;

/// <summary>Pages show files of the repository in blocks that begin with "&lt;!-- file: path --&gt;".</summary>
public sealed partial class EmbeddedFilesTests
{
    [Fact]
    public void Blocks_EqualTheirFiles()
    {
        var count = 0;
        foreach (var page in Directory.GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories))
        {
            var text = File.ReadAllText(page);
            var expected = Block().Replace(text, block =>
            {
                count++;
                return $"{block.Groups["start"]}{File.ReadAllText(Path.Combine(Repository.Root, block.Groups["file"].Value))}```";
            });
            GeneratedFiles.Check(Path.GetRelativePath(Repository.Root, page), expected);
        }

        Assert.NotEqual(0, count);
    }

    [GeneratedRegex(@"(?<start><!-- file: (?<file>\S+) -->\n```\w*\n)(?s:.*?)```")]
    private static partial Regex Block();
}
