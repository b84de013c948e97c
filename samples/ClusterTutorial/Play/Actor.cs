using System.Diagnostics;
using System.Text;

namespace ClusterTutorial.Play;

/// <summary>A line that a process has printed.</summary>
/// <param name="Text">The line.</param>
/// <param name="Timestamp">When it came, by <see cref="Stopwatch"/>.</param>
internal sealed record Line(string Text, long Timestamp)
{
    public string After(string text) => Text[(Text.IndexOf(text, StringComparison.Ordinal) + text.Length)..];
}

/// <summary>One process of the tutorial, and what it has printed.</summary>
internal sealed class Actor : IDisposable
{
    /// <summary>When an event counts as missing. Even an overloaded machine needs only a fraction of this time.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly List<Line> _lines = [];
    private readonly Process _process;
    private readonly Task _ended;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Starts the process.</summary>
    public Actor(string name, ProcessStartInfo start)
    {
        Name = name;
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.StandardOutputEncoding = start.StandardErrorEncoding = Encoding.UTF8;
        _process = Process.Start(start)!;
        _process.OutputDataReceived += OnLine;
        _process.ErrorDataReceived += OnLine;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _ended = _process.WaitForExitAsync();
    }

    public string Name { get; }

    /// <summary>Whether its lines are kept off the terminal.</summary>
    public bool IsQuiet { get; set; }

    /// <summary>Completes when the process has ended and all its lines are read.</summary>
    public Task Ended => _ended;

    public IReadOnlyList<Line> Lines
    {
        get
        {
            lock (_gate)
            {
                return [.. _lines];
            }
        }
    }

    /// <summary>Waits for a line that contains a text.</summary>
    /// <param name="since">Lines before this timestamp don't count.</param>
    /// <exception cref="PlayException">The line didn't come in time, or the process has ended.</exception>
    public async Task<Line> WaitForAsync(string text, long since, CancellationToken cancellationToken)
    {
        var timeout = Task.Delay(Patience, cancellationToken);
        while (true)
        {
            var (hasEnded, isLate) = (_ended.IsCompleted, timeout.IsCompleted);
            Task changed;
            lock (_gate)
            {
                if (_lines.Find(l => l.Timestamp >= since && l.Text.Contains(text, StringComparison.Ordinal)) is { } line)
                {
                    return line;
                }

                changed = _changed.Task;
            }

            cancellationToken.ThrowIfCancellationRequested();
            if (hasEnded || isLate)
            {
                throw new PlayException(
                    hasEnded ? $"MISSING: {Name} ended before it printed \"{text}\"" : $"MISSING: {Name} did not print \"{text}\" within {Patience.TotalMinutes} minutes");
            }

            await Task.WhenAny(changed, _ended, timeout);
        }
    }

    /// <summary>Ends the process at once, as a crash would.</summary>
    public void Kill() => _process.Kill();

    /// <summary>Asks the process to print the protocols of its connections (see <see cref="RemoteControl"/>).</summary>
    public void AskForProtocols() => _process.StandardInput.WriteLine();

    /// <summary>Asks the process to stop (see <see cref="RemoteControl"/>).</summary>
    public void AskToStop() => _process.StandardInput.Close();

    /// <summary>Asks the process to stop, and kills it if it doesn't.</summary>
    public async Task StopAsync()
    {
        AskToStop();
        if (await Task.WhenAny(_ended, Task.Delay(StopLimit)) != _ended)
        {
            Kill();
            await _ended;
        }
    }

    public void Dispose() => _process.Dispose();

    private void OnLine(object sender, DataReceivedEventArgs e)
    {
        if (e.Data is null)
        {
            return;
        }

        if (!IsQuiet)
        {
            Console.WriteLine($"{Name,-9}| {e.Data}");
        }

        lock (_gate)
        {
            _lines.Add(new Line(e.Data, Stopwatch.GetTimestamp()));
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
