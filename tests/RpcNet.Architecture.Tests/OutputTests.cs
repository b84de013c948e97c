using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests;

/// <summary>No code has a way around the classes that make a peer's text printable.</summary>
public sealed class OutputTests
{
    /// <summary>The filter wraps the logger that it's given, and the policies' logger is that of ASP.NET Core's own service.</summary>
    [Fact]
    public void Loggers_ComeFromSafeLogger() =>
        Assert.Empty(FindFiles(@"\bCreateLogger\b|\bI?Logger<").Except(["SafeLogger.cs", "RpcLoggingFilter.cs", "PolicyServices.cs"]));

    [Fact]
    public void Commands_WriteToThePrintableWriter() => Assert.Equal(
        ["BenchCommand.cs", "CompletionCommand.cs", "ConsoleEncoding.cs", "DashboardCommand.cs", "ExactOutput.cs", "Program.cs"],
        FindFiles(@"\bConsole\.(Write|Out\b|Error\b|OpenStandard(Output|Error))|\.Verbatim\(").Order(StringComparer.Ordinal));

    private static IEnumerable<string> FindFiles(string pattern) =>
        from file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        where !file.Split(Path.DirectorySeparatorChar).Contains("obj")
        where File.ReadLines(file).Any(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal) && Regex.IsMatch(line, pattern))
        select Path.GetFileName(file);
}
