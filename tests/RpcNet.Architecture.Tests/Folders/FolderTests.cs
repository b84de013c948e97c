using System.Collections.Concurrent;

namespace RpcNet.Architecture.Tests.Folders;

/// <summary>Within a project, folders don't use each other in cycles.</summary>
[Tier(Tier.CI)]
public sealed class FolderTests
{
    private static readonly ConcurrentDictionary<string, FolderGraph> Graphs = [];

    public static TheoryData<string> Projects =>
        [.. Directory.GetDirectories(Path.Combine(Repository.Root, "src")).Select(static d => Path.GetFileName(d)).Order()];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Folders_HaveNoCycles(string project)
    {
        var cycles = GraphOf(project).Cycles.ToList();
        Assert.True(cycles.Count == 0, string.Join(Environment.NewLine, cycles));
    }

    [Fact]
    public void Admin_UsesNothingElseOfHosting()
    {
        var hosting = GraphOf("RpcNet.Hosting");
        Assert.Empty(hosting.UsedBy("Admin"));
        Assert.Equal(["Admin"], hosting.UsedBy("Admin/Service"));
    }

    [Theory]
    [InlineData("Calls/Internal/Writing", 2)]
    [InlineData("Calls/Internal/Reading/Parts", 2)]
    [InlineData("Calls/Internal", 2)]
    [InlineData("Calls", 0)]
    public void Cycle_BelowInternal_IsReported(string folder, int uses)
    {
        var graph = new FolderGraph("Sample",
        [
            ("Calls/Internal/Reading/Reader.cs", "class Reader { Writer? Other; }"),
            ($"{folder}/Writer.cs", "class Writer { Reader? Other; }"),
        ]);
        Assert.Equal(uses, graph.Cycles.Count());
    }

    [Theory]
    [InlineData("typeof(Sample.Calls.Limits)")]
    [InlineData("Sample.Calls.Limits.Max")]
    [InlineData("1.Limit()")]
    [InlineData("Factory.Create().Length")]
    [InlineData("Factory.Use(new())")]
    public void Cycle_IsReported(string use)
    {
        var cycles = Graph($"using Sample.Calls; class Server {{ object Use => {use}; }}").Cycles.ToList();
        Assert.Contains(cycles, static c => c.StartsWith("Server uses Calls (Server.cs: ", StringComparison.Ordinal));
        Assert.Contains("Calls uses Server (Limits.cs: Server)", cycles);
    }

    [Fact]
    public void Use_InOneDirection_IsNoCycle() => Assert.Empty(Graph("class Server;").Cycles);

    private static FolderGraph GraphOf(string project) => Graphs.GetOrAdd(project, static name => new(name, ProjectSources.Read(name)));

    private static FolderGraph Graph(string server) => new("Sample",
    [
        ("Server/Server.cs", "namespace Sample; " + server),
        ("Calls/Internal/Limits.cs", "namespace Sample.Calls; struct Limits { public const int Max = 1; public int Length; object Server => typeof(Sample.Server); }"),
        ("Calls/Extensions.cs", "namespace Sample.Calls; static class Extensions { public static int Limit(this int value) => value; }"),
        ("Factory.cs", "namespace Sample; using Sample.Calls; static class Factory { public static Limits Create() => new(); public static int Use(Limits l) => 0; }"),
    ]);
}
