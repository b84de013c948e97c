using System.Diagnostics;
using System.Text.RegularExpressions;

namespace RpcNet.Samples.Tests.Shop;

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

    /// <summary>Resident memory, open handles and threads, on Linux.</summary>
    /// <remarks>
    /// It leaves out assemblies, which stay open from their first use, and what SQLite and the thread pool keep after a burst.
    /// </remarks>
    public (double MiB, int Handles, int Threads) ReadUsage()
    {
        using var process = Process.GetProcessById(_process.Id);
        var handles = new DirectoryInfo($"/proc/{_process.Id}/fd").GetFileSystemInfos()
            .Count(static handle => handle.LinkTarget is { } target && !Regex.IsMatch(target, @"\.(dll|pdb|db|db-\w+)$"));
        var threads = Directory.GetDirectories($"/proc/{_process.Id}/task").Count(IsOutsideOfThePool);
        return (process.WorkingSet64 / (1024.0 * 1024), handles, threads);
    }

    /// <summary>Waits for a line of the log.</summary>
    public async Task<Match> ExpectAsync(string pattern) =>
        Regex.Match(await _process.ExpectAsync(line => Regex.IsMatch(line, pattern), $"'{pattern}'", Limit), pattern);

    /// <summary>Waits until the text is in <paramref name="count"/> lines of the log.</summary>
    public Task ExpectAsync(string text, int count) => _process.ExpectAsync(
        () => Lines.Count(line => line.Contains(text, StringComparison.Ordinal)) >= count, $"{count} x '{text}'", Limit);

    public Task KillAsync() => _process.KillAsync();

    /// <summary>Sends SIGTERM, and waits until the process and those that share its output have ended.</summary>
    public async Task StopAsync()
    {
        _process.Signal(ProcessSignal.Terminate);
        Assert.Equal(0, await _process.ExitAsync(Limit, TestContext.Current.CancellationToken));
    }

    public void Dispose() => _process.Dispose();

    private static bool IsOutsideOfThePool(string thread)
    {
        try
        {
            return !File.ReadAllText($"{thread}/comm").StartsWith(".NET TP Worker", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            // The thread has ended.
            return false;
        }
    }
}
