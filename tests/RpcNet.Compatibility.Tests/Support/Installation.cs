using System.Collections.Concurrent;
using System.Diagnostics;

namespace RpcNet.Compatibility.Tests.Support;

/// <summary>A build of RpcNet.Compatibility.App, beside one version's libraries.</summary>
/// <param name="sources">The root of that version's sources.</param>
/// <param name="binaries">The folder of the program and the libraries.</param>
/// <param name="scratch">Where probes may write.</param>
public sealed class Installation(string sources, string binaries, DirectoryInfo scratch)
{
    public const string App = "RpcNet.Compatibility.App";

    private readonly ConcurrentDictionary<string, Lazy<Task<ILookup<string, string>>>> _probes = new();

    public string Sources => sources;

    public string Binaries => binaries;

    /// <summary>Returns another build of the same sources.</summary>
    public Installation WithBinaries(string folder) => new(sources, folder, scratch);

    public string CreateFolder() => scratch.CreateSubdirectory(Path.GetRandomFileName()).FullName;

    /// <summary>Returns a probe's facts by kind. The probe runs once.</summary>
    public Task<ILookup<string, string>> GetFactsAsync(string probe) => _probes.GetOrAdd(probe, _ => new(() => RunAsync(probe, CreateFolder()))).Value;

    /// <summary>Runs a probe to its end. Settings are "Key=value" below the section RpcNet.</summary>
    public async Task<ILookup<string, string>> RunAsync(string probe, string folder, params string[] settings) =>
        (await Shell.RunAsync(Prepare(probe, folder, settings), TestDefaults.ProgramLimit))
            .Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries).Distinct()
            .Select(static line => line.Split(": ", 2)).ToLookup(static fact => fact[0], static fact => fact[1]);

    /// <summary>Describes a probe's process, in a folder that's also its user's home.</summary>
    public ProcessStartInfo Prepare(string probe, string folder, string[] settings)
    {
        var start = new ProcessStartInfo("dotnet", [Path.Combine(binaries, $"{App}.dll"), probe, .. settings])
        {
            WorkingDirectory = folder,
        };
        start.Environment["HOME"] = start.Environment["XDG_DATA_HOME"] = folder;
        foreach (var variable in (string[])["RPCNET_CLUSTER", "RPCNET_CERTS", "RPCNET_TOKEN"])
        {
            start.Environment.Remove(variable);
        }

        return start;
    }
}
