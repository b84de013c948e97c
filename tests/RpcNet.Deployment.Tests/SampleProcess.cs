using System.Diagnostics;

namespace RpcNet.Deployment.Tests;

/// <summary>The tutorial's sample as a process of its own: its output, its signals, its exit code.</summary>
internal sealed class SampleProcess : IAsyncDisposable
{
    private static readonly TimeSpan ExitLimit = TimeSpan.FromSeconds(30);

    private readonly ChildProcess _process;

    private SampleProcess(ChildProcess process) => _process = process;

    public static string Executable { get; } = Repository.Executable("samples", "ClusterTutorial");

    /// <summary>Everything printed so far, both streams.</summary>
    public string Output => _process.Output;

    public bool HasExited => _process.HasExited;

    /// <summary>Starts the sample with a role and an environment; the certificates of one test stay in its folder.</summary>
    public static SampleProcess Start(string? role, string folder, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(Executable)
        {
            WorkingDirectory = folder,
        };
        if (role is not null)
        {
            start.ArgumentList.Add("--role");
            start.ArgumentList.Add(role);
        }

        start.Environment["DOTNET_ENVIRONMENT"] = "Development";
        return Start(start, folder, environment);
    }

    /// <summary>Starts a director that may have only so many open files.</summary>
    public static SampleProcess StartLimited(int files, string folder, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo("sh", ["-c", $"ulimit -n {files} && exec \"$0\" --role director", Executable])
        {
            WorkingDirectory = folder,
            Environment = { ["DOTNET_ENVIRONMENT"] = "Development" },
        };
        return Start(start, folder, environment);
    }

    /// <summary>Runs a <c>dotnet run</c> command in the sample's folder, as the tutorial says.</summary>
    public static SampleProcess StartCommand(string command, string folder)
    {
        var words = command.Split(' ');
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            WorkingDirectory = Path.Combine(Repository.Root, "samples", "ClusterTutorial"),
        };
        start.Environment.Remove("DOTNET_ENVIRONMENT");
        return Start(start, folder, [("Configuration", Repository.Configuration)]);
    }

    private static SampleProcess Start(ProcessStartInfo start, string folder, (string Name, string Value)[] environment)
    {
        start.Environment["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(folder, "certs");
        start.Environment["RpcNet__Transport__AllowTls12"] = $"{Needs.Tls12}";
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        return new SampleProcess(new ChildProcess(start));
    }

    /// <summary>Waits until a line holds the text; fails the test with the whole output otherwise.</summary>
    public Task<string> ExpectAsync(string text, int seconds = 30) => _process.ExpectAsync(text, TimeSpan.FromSeconds(seconds));

    /// <summary>Waits for the end of the process; fails the test when it goes on.</summary>
    public Task<int> ExitAsync() => _process.ExitAsync(ExitLimit);

    /// <summary>What Ctrl+C sends.</summary>
    public void Interrupt() => _process.Signal(ProcessSignal.Interrupt);

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
