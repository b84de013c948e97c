using System.Text.RegularExpressions;

namespace RpcNet.Generators.Tests;

/// <summary>The README's example runs as printed: its code, its commands and its output, with other ports.</summary>
public sealed partial class ReadmeExampleTests
{
    [Fact]
    public void Example_Compiles() => Assert.Empty(PrintedProgram.Check(PrintedProgram.ReadPage("README.md")));

    [Fact]
    public void Example_InstallsTheCurrentVersion()
    {
        var current = typeof(RpcServiceAttribute).Assembly.GetName().Version!.ToString(3);
        var pages = string.Concat(new[] { "README.md", "docs/get-started/tutorial.md", "docs/get-started/templates.md" }.Select(PrintedProgram.ReadPage));

        Assert.Equal([current], PackageVersion().Matches(pages).Select(static m => m.Groups["version"].Value).Distinct());
    }

    [Fact]
    public async Task Example_StartedByItsCommands_PrintsItsOutputAndSurvivesAKill()
    {
        TestRun.RequireSlowTier("set RPCNET_TESTS=all to run the example");
        var page = PrintedProgram.WithFreePorts(PrintedProgram.ReadPage("README.md"));
        var commands = PrintedProgram.Commands(page);
        var output = Output().Match(page).Groups["line"].Captures.Select(static line => line.Value).ToArray();
        Assert.Equal((3, 2), (commands.Length, output.Length));
        using var program = new PrintedProgram(page);

        var first = program.Start(commands[0]);
        await first.ExpectAsync("Application started");
        await program.Start(commands[1]).ExpectAsync("Application started");
        var client = program.Start(commands[2]);
        await client.ExpectAsync(output);

        // The first worker is also the client's only director.
        first.Kill();
        client.Skip();
        for (var call = 0; call < 3; call++)
        {
            await client.ExpectAsync(output[1]);
        }
    }

    [GeneratedRegex(@"```text\n(?:(?<line>[^`\n]+)\n)+```")]
    private static partial Regex Output();

    [GeneratedRegex(@"RpcNet\.\w+(?: --version |@)(?<version>\S+)")]
    private static partial Regex PackageVersion();
}
