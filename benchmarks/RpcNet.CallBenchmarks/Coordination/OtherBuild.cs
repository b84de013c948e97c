using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>Another build of this program, whose servers and clients take part in the comparison.</summary>
/// <param name="Name">The name in results.</param>
/// <param name="Command">The command that starts the build.</param>
/// <param name="Scenarios">The names of the scenarios that the build lists.</param>
internal sealed record OtherBuild(string Name, string[] Command, string[] Scenarios)
{
    /// <summary>Finds the build that NAME=FOLDER names, and asks it for its scenarios.</summary>
    /// <exception cref="UsageException">There is no such build, or it doesn't run.</exception>
    public static OtherBuild Load(string value)
    {
        if (value.Split('=', 2) is not [{ Length: > 0 } name, { Length: > 0 } folder])
        {
            throw new UsageException($"--beside takes NAME=FOLDER, not '{value}'");
        }

        var program = Path.GetFullPath(Path.Combine(folder, "RpcNet.CallBenchmarks.dll"));
        if (!File.Exists(program))
        {
            throw new UsageException($"{program} doesn't exist");
        }

        using var process = Process.Start(new ProcessStartInfo("dotnet", [program, "--help-scenarios"]) { RedirectStandardOutput = true })!;
        var lines = process.StandardOutput.ReadToEnd().Split('\n');
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new UsageException($"{program} didn't list its scenarios");
        }

        return new OtherBuild(name, ["dotnet", program], [.. lines.Select(static line => line.Split(' ')[0])]);
    }

    public bool Knows(Scenario scenario) => Scenarios.Contains(scenario.Name);
}
