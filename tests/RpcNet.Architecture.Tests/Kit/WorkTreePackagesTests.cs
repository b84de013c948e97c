namespace RpcNet.Architecture.Tests.Kit;

[Tier(Tier.CI)]
public sealed class WorkTreePackagesTests : IDisposable
{
    /// <summary>Its pack takes a while, and writes down when it begins and ends.</summary>
    private const string SlowProject = """
        <Project>
          <Target Name="Pack">
            <WriteLinesToFile File="steps.txt" Lines="begin" />
            <Exec Command="sleep 2" />
            <WriteLinesToFile File="steps.txt" Lines="end" />
          </Target>
        </Project>
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("rpcnet-packs-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Packs_StartedTogether_TakeTurns()
    {
        Needs.Scripts();
        var project = Path.Combine(_folder, "Slow.proj");
        File.WriteAllText(project, SlowProject);

        await Task.WhenAll(WorkTreePackages.PackAsync(project, _folder), WorkTreePackages.PackAsync(project, _folder));

        Assert.Equal(["begin", "end", "begin", "end"], File.ReadAllLines(Path.Combine(_folder, "steps.txt")));
    }
}
