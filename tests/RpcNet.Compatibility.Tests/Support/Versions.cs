using RpcNet.Compatibility.Tests.Support;

[assembly: AssemblyFixture(typeof(Versions))]

namespace RpcNet.Compatibility.Tests.Support;

/// <summary>The release, built from its commit, and the working tree.</summary>
public sealed class Versions : IDisposable
{
    private readonly DirectoryInfo _scratch = Directory.CreateTempSubdirectory("rpcnet-compatibility-");
    private readonly Lazy<Task<Release>> _release;

    public Versions()
    {
        Rebuilt = new Installation(Repository.Root, GetBinaries(root: null), _scratch);
        _release = new(InstallAsync);
    }

    /// <summary>Unlike in <see cref="Release.Upgraded"/>, the program's generated code is the working tree's too.</summary>
    public Installation Rebuilt
    {
        get
        {
            // A fixture can't skip tests, so each one is skipped when it asks for a version.
            Needs.Scripts();
            return field;
        }
    }

    /// <summary>Builds a project of tests/assets with the release's sources, and returns the root of those sources.</summary>
    public static async Task<string> BuildWithReleaseAsync(string project)
    {
        Needs.Scripts();
        Needs.History();
        var script = Path.Combine(Repository.Root, "eng", "build-release.sh");
        string[] arguments = [script, Release.Name, project, Repository.Configuration];
        return (await Shell.RunAsync(new("bash", arguments), TimeSpan.FromMinutes(20))).Trim();
    }

    public Task<Release> GetReleaseAsync() => _release.Value;

    /// <summary>Returns the release and the working tree, for the two ends of a call.</summary>
    public async Task<(Installation Caller, Installation Server)> GetPairAsync(bool releaseCalls)
    {
        var released = (await GetReleaseAsync()).Released;
        return releaseCalls ? (released, Rebuilt) : (Rebuilt, released);
    }

    public void Dispose() => _scratch.Delete(recursive: true);

    private static string GetBinaries(string? root) => Repository.Binaries(Repository.Assets, Installation.App, root);

    private async Task<Release> InstallAsync()
    {
        var release = await BuildWithReleaseAsync(Installation.App);
        var released = new Installation(release, GetBinaries(release), _scratch);

        var upgraded = _scratch.CreateSubdirectory("upgraded").FullName;
        await Shell.RunAsync(new("cp", ["-R", $"{Rebuilt.Binaries}/.", upgraded]), TestDefaults.ProgramLimit);
        foreach (var file in (string[])[$"{Installation.App}.dll", $"{Installation.App}.pdb"])
        {
            File.Copy(Path.Combine(released.Binaries, file), Path.Combine(upgraded, file), overwrite: true);
        }

        return new Release(released, new Installation(Repository.Root, upgraded, _scratch));
    }
}
