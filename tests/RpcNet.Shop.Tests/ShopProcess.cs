using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace RpcNet.Shop.Tests;

/// <summary>One process of the shop, with the sample's own settings.</summary>
internal sealed class ShopProcess : IDisposable
{
    private const int SigTerm = 15;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Process _process;

    public ShopProcess(Databases databases, string engine, params string[] arguments)
    {
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "Shop"), arguments)
        {
            WorkingDirectory = databases.Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["DOTNET_ENVIRONMENT"] = "Development",
                ["DOTNET_CONTENTROOT"] = AppContext.BaseDirectory,
                ["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(databases.Folder, "certs"),
                ["RpcNet__Transport__Engine"] = engine,
                ["Serilog__MinimumLevel__Override__RpcNet"] = "Information",
            },
        };
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public IEnumerable<string> Lines => _lines;

    /// <summary>Resident memory, and open handles and threads together.</summary>
    public (double MiB, double Handles) ReadUsage()
    {
        _process.Refresh();
        return (_process.WorkingSet64 / (1024.0 * 1024), _process.HandleCount + _process.Threads.Count);
    }

    /// <summary>Waits for a line of the log.</summary>
    public async Task<Match> ExpectAsync(string pattern)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (true)
        {
            if (_lines.Select(line => Regex.Match(line, pattern)).FirstOrDefault(static m => m.Success) is { } match)
            {
                return match;
            }

            Assert.False(_process.HasExited || limit.IsCancellationRequested, $"The process {_process.Id} didn't log '{pattern}'.");
            await Task.Delay(20, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Sends SIGTERM, and waits until the process and those that share its output have ended.</summary>
    public async Task StopAsync()
    {
        Assert.False(_process.HasExited, $"The process {_process.Id} ended by itself.");
        Assert.Equal(0, Kill(_process.Id, SigTerm));
        await _process.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(Limit);
        Assert.Equal(0, _process.ExitCode);
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit(Limit);
        _process.Dispose();
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int process, int signal);
}
