using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.AI.Tests.Processes;

/// <summary>A worker (tests/RpcNet.AI.Worker) as a process of its own.</summary>
internal sealed class WorkerProcess : IAsyncDisposable
{
    /// <summary>The setting with the path of another build of the program.</summary>
    public const string ProgramSetting = "Program";

    private readonly Process _process;
    private readonly List<string> _lines = [];

    private WorkerProcess(Process process, string address) => (_process, Address) = (process, address);

    public string Address { get; }

    public string Output
    {
        get
        {
            lock (_lines)
            {
                return string.Join('\n', _lines);
            }
        }
    }

    /// <param name="address">Where it listens.</param>
    /// <param name="certificates">The folder of the development certificates.</param>
    /// <param name="settings">Others, as "name=value".</param>
    public static WorkerProcess Start(string address, string certificates, params string[] settings)
    {
        var program = Array.Find(settings, static s => s.StartsWith($"{ProgramSetting}="))?.Split('=', 2)[1];
        var start = new ProcessStartInfo("dotnet")
        {
            ArgumentList = { program ?? Path.Combine(AppContext.BaseDirectory, "RpcNet.AI.Worker.dll"), $"--RpcNet:Listen:Address={address}" },
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = certificates,
        };
        start.Environment["DOTNET_ENVIRONMENT"] = "Development";
        start.Environment["RpcNet__Certificates__DevelopmentDirectory"] = certificates;
        foreach (var setting in settings)
        {
            start.ArgumentList.Add($"--{setting}");
        }

        var worker = new WorkerProcess(Process.Start(start)!, address);
        worker._process.OutputDataReceived += worker.OnLine;
        worker._process.ErrorDataReceived += worker.OnLine;
        worker._process.BeginOutputReadLine();
        worker._process.BeginErrorReadLine();
        return worker;
    }

    /// <summary>A loopback address whose port was free a moment ago.</summary>
    public static string FreeAddress()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket.LocalEndPoint!.ToString()!;
    }

    /// <summary>SIGKILL.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            await KillAsync();
        }

        _process.Dispose();
    }

    private void OnLine(object sender, DataReceivedEventArgs e)
    {
        lock (_lines)
        {
            _lines.Add(e.Data ?? "");
        }
    }
}
