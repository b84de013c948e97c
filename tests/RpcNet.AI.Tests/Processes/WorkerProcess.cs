using System.Diagnostics;

namespace RpcNet.AI.Tests.Processes;

/// <summary>A worker (tests/assets/RpcNet.AI.Worker) as a process of its own.</summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    /// <summary>The setting with the path of another build of the program.</summary>
    public const string ProgramSetting = "Program";

    private readonly ChildProcess _process;

    private WorkerProcess(ChildProcess process, string address) => (_process, Address) = (process, address);

    public string Address { get; }

    public string Output => _process.Output;

    /// <param name="address">Where it listens.</param>
    /// <param name="certificates">The folder of the development certificates.</param>
    /// <param name="settings">Others, as "name=value".</param>
    public static WorkerProcess Start(string address, string certificates, params string[] settings)
    {
        var program = Array.Find(settings, static s => s.StartsWith($"{ProgramSetting}="))?.Split('=', 2)[1];
        var start = new ProcessStartInfo("dotnet")
        {
            ArgumentList = { program ?? Path.Combine(AppContext.BaseDirectory, "RpcNet.AI.Worker.dll"), $"--RpcNet:Listen:Address={address}" },
            WorkingDirectory = certificates,
        };
        start.Environment["DOTNET_ENVIRONMENT"] = "Development";
        start.Environment["RpcNet__Certificates__DevelopmentDirectory"] = certificates;
        foreach (var setting in settings)
        {
            start.ArgumentList.Add($"--{setting}");
        }

        return new WorkerProcess(new ChildProcess(start), address);
    }

    /// <summary>SIGKILL.</summary>
    public Task KillAsync() => _process.KillAsync();

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
