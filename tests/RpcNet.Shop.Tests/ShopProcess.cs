using System.Diagnostics;
using System.Text.RegularExpressions;

namespace RpcNet.Shop.Tests;

/// <summary>One process of the shop, with the sample's own settings.</summary>
internal sealed class ShopProcess : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly ChildProcess _process;

    public ShopProcess(Databases databases, string engine, params string[] arguments)
    {
        var start = new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "Shop"), arguments)
        {
            WorkingDirectory = databases.Folder,
            Environment =
            {
                ["DOTNET_ENVIRONMENT"] = "Development",
                ["DOTNET_CONTENTROOT"] = AppContext.BaseDirectory,
                ["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(databases.Folder, "certs"),
                ["RpcNet__Transport__Engine"] = engine,
                ["Serilog__MinimumLevel__Override__RpcNet"] = "Information",
            },
        };
        _process = new ChildProcess(start);
    }

    public IEnumerable<string> Lines => _process.Lines;

    /// <summary>Resident memory, and open handles and threads together.</summary>
    public (double MiB, double Handles) ReadUsage()
    {
        using var process = Process.GetProcessById(_process.Id);
        return (process.WorkingSet64 / (1024.0 * 1024), process.HandleCount + process.Threads.Count);
    }

    /// <summary>Waits for a line of the log.</summary>
    public async Task<Match> ExpectAsync(string pattern) =>
        Regex.Match(await _process.ExpectAsync(line => Regex.IsMatch(line, pattern), $"'{pattern}'", Limit), pattern);

    /// <summary>Sends SIGTERM, and waits until the process and those that share its output have ended.</summary>
    public async Task StopAsync()
    {
        _process.Signal(ProcessSignal.Terminate);
        Assert.Equal(0, await _process.ExitAsync(Limit, TestContext.Current.CancellationToken));
    }

    public void Dispose() => _process.Dispose();
}
