using RpcNet.Compatibility.Tests.Support;

[assembly: AssemblyFixture(typeof(Versions))]

namespace RpcNet.Compatibility.Tests.Support;

/// <summary>The release, built from its commit, and the working tree. No file of the working tree says what the release had.</summary>
public sealed class Versions : IAsyncLifetime
{
    public const string Release = "0.2";

    private readonly DirectoryInfo _scratch = Directory.CreateTempSubdirectory("rpcnet-compatibility-");

    public static string Configuration { get; } = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    public Installation Released { get => Require(field); private set; } = null!;

    public Installation Current { get => Require(field); private set; } = null!;

    /// <summary>Unlike in <see cref="Current"/>, the program's generated code is the working tree's too.</summary>
    public Installation Rebuilt { get => Require(field); private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        if (Needs.WhyNoScripts is not null)
        {
            return;
        }

        var root = Path.GetFullPath("../../../../..", AppContext.BaseDirectory);
        var script = Path.Combine(root, "eng", "build-release.sh");
        var release = (await Shell.RunAsync(new("bash", [script, Release, Installation.App, Configuration]), limitMinutes: 12)).Trim();
        Released = new Installation(release, GetBinaries(release), _scratch);

        var upgraded = _scratch.CreateSubdirectory("upgraded").FullName;
        await Shell.RunAsync(new("cp", ["-R", $"{GetBinaries(root)}/.", upgraded]));
        foreach (var file in (string[])[$"{Installation.App}.dll", $"{Installation.App}.pdb"])
        {
            File.Copy(Path.Combine(Released.Binaries, file), Path.Combine(upgraded, file), overwrite: true);
        }

        Current = new Installation(root, upgraded, _scratch);
        Rebuilt = new Installation(root, GetBinaries(root), _scratch);
    }

    public ValueTask DisposeAsync()
    {
        _scratch.Delete(recursive: true);
        return default;
    }

    // A fixture can't skip tests, so each one is skipped when it asks for a version.
    private static Installation Require(Installation installation)
    {
        Needs.Scripts();
        return installation;
    }

    private static string GetBinaries(string root) => Path.Combine(root, "tests", Installation.App, "bin", Configuration, "net10.0");
}
