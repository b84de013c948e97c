using System.Text.RegularExpressions;

namespace RpcNet.Generators.Tests;

/// <summary>The tutorial's files, taken from its text, are the sample's files. They compile and run alone.</summary>
public sealed partial class TutorialSnippetsTests
{
    private static readonly string Page = PrintedProgram.ReadPage("docs/get-started/tutorial.md");

    [Fact]
    public void Tutorial_ItsFiles_Compile() => Assert.Empty(PrintedProgram.Check(Page));

    [Fact]
    public void Tutorial_ItsFiles_AreTheTopFolderOfTheSample()
    {
        var files = Directory.GetFiles(Path.Combine(Repository.Root, "samples", "ClusterTutorial"), "*.cs");

        Assert.Equal(files.Length, Page.AsSpan().Count("```csharp"));
        foreach (var file in files)
        {
            var code = SampleOnlyLines().Replace(File.ReadAllText(file), "");
            Assert.Contains($"```csharp file={Path.GetFileName(file)}\n{code}```", Page, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Tutorial_WithAMistake_DoesNotCompile()
    {
        var page = Page.Replace("ProcessTaskAsync(taskId,", "ProcessTaskAsync(42,", StringComparison.Ordinal);

        Assert.Contains(PrintedProgram.Check(page), static d => d.Contains("CS1503", StringComparison.Ordinal));
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Tutorial_WorkersAreKilledAndOneReturns_ClientContinues()
    {
        var page = PrintedProgram.WithFreePorts(Page);
        var commands = PrintedProgram.Commands(page);
        using var program = new PrintedProgram(page);

        var director = program.Start(commands[0]);
        var workers = new Dictionary<string, PrintedProcess>
        {
            ["worker-a"] = program.Start(commands[1]),
            ["worker-b"] = program.Start(commands[2]),
        };
        await director.ExpectAsync("Node worker-a joined", "Node worker-b joined");
        var client = program.Start(commands[3]);
        var first = (await client.ExpectAsync("completed by worker: ")).Split(' ')[^1];
        var second = workers.Keys.Single(label => label != first);

        workers[first].Kill();
        await director.ExpectAsync($"Node {first} failed");
        client.Skip();
        await client.ExpectAsync($"completed by worker: {second}");

        workers[second].Kill();
        await client.ExpectAsync("❌ Task task-");
        program.Start(commands[1]);
        await client.ExpectAsync("completed by worker: worker-a");
    }

    // The lines of Program.cs that start the sample's extras.
    [GeneratedRegex(@"// Not in the tutorial: .*?// The tutorial's code starts here\.\n", RegexOptions.Singleline)]
    private static partial Regex SampleOnlyLines();
}
