using System.Diagnostics;

namespace ClusterTutorial.Play;

/// <summary>Starts the processes of the tutorial, and ends them all when it's disposed.</summary>
internal sealed class Stage : IAsyncDisposable
{
    private static readonly string Dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";

    // This program is in samples/ClusterTutorial/bin/CONFIGURATION/FRAMEWORK.
    private static readonly DirectoryInfo Binaries = new(AppContext.BaseDirectory);
    private static readonly string ToolProject = Path.GetFullPath("../../../../../src/RpcNet.Cli", Binaries.FullName);

    private readonly List<Actor> _actors = [];
    private Actor? _dashboard;

    public IReadOnlyDictionary<string, string> Addresses { get; } = new Dictionary<string, string>
    {
        ["director"] = Ports.Choose("DIRECTOR_PORT", 61000),
        ["worker-a"] = Ports.Choose("WORKER_A_PORT", 62001),
        ["worker-b"] = Ports.Choose("WORKER_B_PORT", 62002),
    };

    /// <summary>What the processes have printed, including those that have ended.</summary>
    public IEnumerable<Line> Lines => _actors.SelectMany(static a => a.Lines);

    /// <exception cref="PlayException">The build has failed.</exception>
    public static async Task BuildToolAsync(CancellationToken cancellationToken)
    {
        using var build = Process.Start(Dotnet, ["build", ToolProject, "-c", Binaries.Parent!.Name, "--nologo", "-v:quiet"]);
        await build.WaitForExitAsync(cancellationToken);
        if (build.ExitCode != 0)
        {
            throw new PlayException("The rpcnet tool, which serves the dashboard, can't be built.");
        }
    }

    public Actor Start(string name, string role)
    {
        var program = Environment.ProcessPath!;
        string[] assembly = Path.GetFileNameWithoutExtension(program) == "dotnet" ? [Environment.GetCommandLineArgs()[0]] : [];
        var start = new ProcessStartInfo(program, [.. assembly, "--role", role])
        {
            Environment =
            {
                ["DOTNET_ENVIRONMENT"] = "Development",
                ["DIRECTOR_ADDR"] = Addresses["director"],
                ["WORKER_ADDR"] = role == "worker" ? Addresses[name] : "",
                ["WORKER_LABEL"] = name,
                [RemoteControl.Variable] = "true",
            },
        };
        _actors.Add(new Actor(name, start));
        return _actors[^1];
    }

    public Actor StartDashboard()
    {
        var tool = Path.Combine(ToolProject, "bin", Binaries.Parent!.Name, Binaries.Name, "rpcnet.dll");
        return _dashboard = new Actor("dashboard", new ProcessStartInfo(Dotnet, [tool, "dashboard", "--cluster", Addresses["director"]]));
    }

    /// <summary>Leaves the terminal to the dashboard.</summary>
    public void Silence() => _actors.ForEach(static a => a.IsQuiet = true);

    public async ValueTask DisposeAsync()
    {
        Silence();
        _dashboard?.Kill();
        _dashboard?.Dispose();
        await Task.WhenAll(_actors.Select(static a => a.StopAsync()));
        _actors.ForEach(static a => a.Dispose());
    }
}
