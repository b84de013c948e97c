using System.Diagnostics;
using System.Text;

namespace RpcNet.Samples.Tests;

/// <summary>A sample as a process of its own, started as "dotnet run" starts it.</summary>
internal sealed class SampleProcess : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly Stopwatch _age = Stopwatch.StartNew();
    private readonly ChildProcess _process;

    private SampleProcess(ChildProcess process) => _process = process;

    private TimeSpan TimeLeft => TimeSpan.FromTicks(Math.Max(0, (Limit - _age.Elapsed).Ticks));

    /// <param name="sample">The folder below samples/.</param>
    /// <param name="arguments">The settings of this test, such as "--RpcNet:Listen:Address=127.0.0.1:61000".</param>
    public static SampleProcess Start(string sample, params string[] arguments)
    {
        var start = new ProcessStartInfo(Repository.Executable("samples", sample), arguments)
        {
            WorkingDirectory = Repository.Binaries("samples", sample),
            StandardOutputEncoding = Encoding.UTF8,
        };
        start.Environment["DOTNET_ENVIRONMENT"] = "Development";
        start.Environment["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(AppContext.BaseDirectory, "certs");
        return new SampleProcess(new ChildProcess(start));
    }

    /// <summary>Reads until a line has the text. Fails the test if the output ends before.</summary>
    public async Task ExpectAsync(string text)
    {
        while (await _process.ReadLineAsync(TimeLeft) is { } line)
        {
            if (line.Contains(text, StringComparison.Ordinal))
            {
                return;
            }
        }

        Assert.Fail($"\"{text}\" wasn't printed. The output was:\n{_process.Output}");
    }

    /// <summary>Waits until the process has ended, and checks its exit code. Returns all that it printed.</summary>
    public async Task<string> FinishAsync(int exitCode = 0)
    {
        var code = await _process.ExitAsync(TimeLeft);
        Assert.True(code == exitCode, $"Exit code {code}. The output was:\n{_process.Output}");
        return _process.StandardOutput.ReplaceLineEndings("\n");
    }

    public void Dispose() => _process.Dispose();
}
