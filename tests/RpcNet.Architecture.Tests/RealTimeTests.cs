using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests;

/// <summary>No test in virtual time reaches the code behind a check for the system's clock (design/internals/stalls.md).</summary>
public sealed class RealTimeTests
{
    [Fact]
    public void SystemClock_IsComparedInOneFile() => Assert.Equal(
        ["RealTime.cs"],
        FindFiles(@"([=!]=\s*|Equals\([^()]*)TimeProvider\.System\b(?!\.)|TimeProvider\.System\s*([=!]=|\.Equals)"));

    [Fact]
    public void RealTime_MattersOnlyToTheMonitorAndToOwnersOfThreads() => Assert.Equal(
        ["ClusterNode.cs", "HeldLease.cs", "LivenessTimer.cs", "LoopClock.cs", "SleepClock.cs", "StallMonitor.cs"],
        FindFiles(@"\.IsRealTime\("));

    private static IEnumerable<string> FindFiles(string pattern) =>
        Directory.GetFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
            .Where(file => Regex.IsMatch(File.ReadAllText(file), pattern))
            .Select(static file => Path.GetFileName(file))
            .Order(StringComparer.Ordinal);
}
