using System.Diagnostics;
using System.Text;
using System.Threading.Channels;

namespace RpcNet.Generators.Tests;

/// <summary>A running <see cref="PrintedProgram"/>.</summary>
internal sealed class PrintedProcess : IDisposable
{
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly StringBuilder _seen = new();
    private readonly Process _process;

    public PrintedProcess(string assembly, string[] arguments, Dictionary<string, string> variables, string folder)
    {
        var runtime = Path.ChangeExtension(typeof(PrintedProcess).Assembly.Location, ".runtimeconfig.json");
        var start = new ProcessStartInfo("dotnet", ["exec", "--runtimeconfig", runtime, assembly, .. arguments])
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Remove("DOTNET_ENVIRONMENT");
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        _process = Process.Start(start)!;
        _process.OutputDataReceived += Collect;
        _process.ErrorDataReceived += Collect;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Reads on until each text has been in a line, in any order. Returns the last line read.</summary>
    public async Task<string> ExpectAsync(params string[] texts)
    {
        var missing = texts.ToList();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        try
        {
            while (true)
            {
                var line = await _lines.Reader.ReadAsync(limit.Token);
                _seen.AppendLine(line);
                missing.RemoveAll(text => line.Contains(text, StringComparison.Ordinal));
                if (missing.Count == 0)
                {
                    return line;
                }
            }
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"\"{missing[0]}\" wasn't printed. The output was:\n{_seen}");
        }
    }

    /// <summary>Forgets what has been printed so far.</summary>
    public void Skip()
    {
        while (_lines.Reader.TryRead(out var line))
        {
            _seen.AppendLine(line);
        }
    }

    public void Kill()
    {
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }

    private void Collect(object sender, DataReceivedEventArgs e)
    {
        if (e.Data is { } line)
        {
            _lines.Writer.TryWrite(line);
        }
    }
}
