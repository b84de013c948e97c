namespace RpcNet.Generators.Tests;

/// <summary>The tutorial's files, taken from its text, are the sample's files. They compile without the player.</summary>
public sealed class TutorialSnippetsTests
{
    private static readonly string Page = PrintedProgram.ReadPage("docs/get-started/tutorial.md");

    [Fact]
    public void Tutorial_ItsFiles_Compile() => Assert.Empty(PrintedProgram.Check(Page));

    [Fact]
    public void Tutorial_ItsFiles_AreTheTopFolderOfTheSample()
    {
        var folder = Path.Combine(Repository.Root, "samples", "ClusterTutorial");
        var files = Directory.GetFiles(folder, "*.cs");

        Assert.Equal(files.Length, Page.AsSpan().Count("```csharp"));
        foreach (var file in files)
        {
            Assert.Contains($"```csharp file={Path.GetFileName(file)}\n{File.ReadAllText(file)}```", Page, StringComparison.Ordinal);
        }

        Assert.Contains($"```json\n{File.ReadAllText(Path.Combine(folder, "appsettings.json"))}```", Page, StringComparison.Ordinal);
    }

    [Fact]
    public void Tutorial_WithAMistake_DoesNotCompile()
    {
        var page = Page.Replace("ProcessTaskAsync(taskId,", "ProcessTaskAsync(42,", StringComparison.Ordinal);

        Assert.Contains(PrintedProgram.Check(page), static d => d.Contains("CS1503", StringComparison.Ordinal));
    }
}
