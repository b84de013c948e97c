namespace RpcNet.Generators.Tests;

/// <summary>The tutorial's files, taken from its text, compile and run: before its optional step, and after it.</summary>
public sealed class TutorialSnippetsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Tutorial_ItsFiles_Compile(bool withOptionalStep) => Assert.Empty(PrintedProgram.Check(Read(withOptionalStep)));

    [Fact]
    public void Tutorial_WithAMistake_DoesNotCompile()
    {
        var page = Read(withOptionalStep: false).Replace("ProcessTaskAsync($\"task-{number}\"", "ProcessTaskAsync(42", StringComparison.Ordinal);

        Assert.Contains(PrintedProgram.Check(page), static d => d.Contains("CS1503", StringComparison.Ordinal));
    }

    [Theory]
    [Tier(Tier.Sweep)]
    [InlineData(false, "failed: ")]
    [InlineData(true, "No worker: ")]
    public async Task Tutorial_WorkersAreKilledAndOneReturns_ClientContinues(bool withOptionalStep, string withoutWorkers)
    {
        var page = PrintedProgram.WithFreePorts(Read(withOptionalStep));
        var commands = PrintedProgram.Commands(page);
        using var program = new PrintedProgram(page);

        var director = program.Start(commands[0]);
        var workers = new Dictionary<string, PrintedProcess> { ["worker-a"] = program.Start(commands[1]), ["worker-b"] = program.Start(commands[2]) };
        await director.ExpectAsync("Node worker-a joined", "Node worker-b joined");
        var client = program.Start(commands[3]);
        var first = (await client.ExpectAsync("completed by worker: ")).Split(' ')[^1];
        var second = workers.Keys.Single(label => label != first);

        workers[first].Kill();
        await director.ExpectAsync($"Node {first} failed");
        client.Skip();
        await client.ExpectAsync($"completed by worker: {second}");

        workers[second].Kill();
        await client.ExpectAsync(withoutWorkers);
        program.Start(commands[1]);
        await client.ExpectAsync("completed by worker: worker-a");
    }

    private static string Read(bool withOptionalStep)
    {
        var page = PrintedProgram.ReadPage("docs/get-started/tutorial.md");
        return withOptionalStep ? page : page[..page.IndexOf(". Optional: ", StringComparison.Ordinal)];
    }
}
