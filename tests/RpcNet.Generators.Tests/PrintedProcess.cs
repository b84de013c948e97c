using System.Diagnostics;

namespace RpcNet.Generators.Tests;

/// <summary>A running <see cref="PrintedProgram"/>.</summary>
internal sealed class PrintedProcess : IDisposable
{
    private readonly ChildProcess _process;
    private int _linesRead;

    public PrintedProcess(string assembly, string[] arguments, Dictionary<string, string> variables, string folder)
    {
        var runtime = Path.ChangeExtension(typeof(PrintedProcess).Assembly.Location, ".runtimeconfig.json");
        var start = new ProcessStartInfo("dotnet", ["exec", "--runtimeconfig", runtime, assembly, .. arguments])
        {
            WorkingDirectory = folder,
        };
        start.Environment.Remove("DOTNET_ENVIRONMENT");
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        _process = new ChildProcess(start);
    }

    /// <summary>Reads on until each text has been in a line, in any order. Returns the last line read.</summary>
    public async Task<string> ExpectAsync(params string[] texts)
    {
        var found = await Task.WhenAll(texts.Select(text => _process.ExpectAsync(text, TimeSpan.FromMinutes(1), _linesRead)));
        var lines = _process.Lines;
        var last = found.Max(line => Array.IndexOf(lines, line, _linesRead));
        _linesRead = last + 1;
        return lines[last];
    }

    /// <summary>Forgets what has been printed so far.</summary>
    public void Skip() => _linesRead = _process.Lines.Length;

    public void Kill() => _process.KillAsync().GetAwaiter().GetResult();

    public void Dispose() => _process.Dispose();
}
