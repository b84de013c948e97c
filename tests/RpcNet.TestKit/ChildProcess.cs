using System.Diagnostics;
using System.Runtime.InteropServices;
using Xunit.Sdk;

namespace RpcNet.TestKit;

/// <summary>
/// A process that a test has started. A wait that fails shows the output. Disposing kills the process and its
/// descendants, and leaves the output readable.
/// </summary>
public sealed class ChildProcess : IDisposable, IAsyncDisposable
{
    private static readonly TimeSpan ExitLimit = TimeSpan.FromMinutes(2);

    private readonly string _command;
    private readonly Process _process;
    private readonly Transcript _transcript;
    private int _linesRead;
    private bool _isDisposed;

    public ChildProcess(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        _command = Describe(start);
        InterruptSignal.StopIgnoring();
        _process = Process.Start(start)!;
        _transcript = new Transcript(_process.StandardOutput, _process.StandardError);
        Id = _process.Id;
    }

    public int Id { get; }

    public bool HasExited => _isDisposed || _process.HasExited;

    /// <summary>Needs <see cref="ProcessStartInfo.RedirectStandardInput"/>. Each write is flushed.</summary>
    public StreamWriter Input => _process.StandardInput;

    /// <summary>The complete lines of both streams so far, in the order of their arrival.</summary>
    public string[] Lines => _transcript.GetLines(0);

    /// <summary><see cref="Lines"/> as one text.</summary>
    public string Output => string.Join('\n', Lines);

    /// <summary>The exact text so far, including an unfinished line.</summary>
    public string StandardOutput => _transcript.StandardOutput;

    /// <inheritdoc cref="StandardOutput"/>
    public string StandardError => _transcript.StandardError;

    /// <summary>Returns the next line of the standard output, or null at the end. For one reader at a time.</summary>
    public async Task<string?> ReadLineAsync(TimeSpan limit)
    {
        await WaitForOutputAsync(() => _transcript.GetOutputLine(_linesRead) is not null, "another line", limit);
        return _transcript.GetOutputLine(_linesRead++);
    }

    /// <summary>Waits for a line with the text, starting at an index of <see cref="Lines"/>.</summary>
    public Task<string> ExpectAsync(string text, TimeSpan limit, int from = 0) =>
        ExpectAsync(line => line.Contains(text, StringComparison.Ordinal), $"\"{text}\"", limit, from);

    /// <summary>Returns the first line that matches. Fails as soon as the output ends without such a line.</summary>
    public async Task<string> ExpectAsync(Predicate<string> matches, string what, TimeSpan limit, int from = 0)
    {
        string? found = null;
        await ExpectAsync(SearchNewLines, what, limit);
        return found!;

        bool SearchNewLines()
        {
            var lines = _transcript.GetLines(from);
            from += lines.Length;
            found = Array.Find(lines, matches);
            return found is not null;
        }
    }

    /// <summary>Waits for a condition on the output. Fails as soon as the output ends without meeting it.</summary>
    public async Task ExpectAsync(Func<bool> isPrinted, string what, TimeSpan limit)
    {
        if (!await WaitForOutputAsync(isPrinted, what, limit))
        {
            throw CreateFailure($"ended without printing {what}");
        }
    }

    /// <summary>Checks a condition whenever text arrives. Returns false if the output ends first.</summary>
    public async Task<bool> WaitForOutputAsync(Func<bool> isPrinted, string what, TimeSpan limit)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(limit);
        while (true)
        {
            // Both are read before the check, so that text which arrives during the check isn't missed.
            var changed = _transcript.Changed;
            var hasEnded = _transcript.Completion.IsCompleted;
            var isMet = isPrinted();
            if (isMet || hasEnded)
            {
                return isMet;
            }

            if (timeout.IsCancellationRequested)
            {
                throw CreateFailure($"didn't print {what} in time (limit: {limit.TotalSeconds:f0} s)");
            }

            Task news = Task.WhenAny(changed, _transcript.Completion);
            await news.WaitAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Waits until the process and all that share its output have ended. Returns the exit code.</summary>
    /// <param name="limit">The default is 2 minutes.</param>
    public async Task<int> ExitAsync(TimeSpan? limit = null, CancellationToken cancellationToken = default)
    {
        var timeout = limit ?? ExitLimit;
        try
        {
            var ending = Task.WhenAll(_process.WaitForExitAsync(cancellationToken), _transcript.Completion);
            await ending.WaitAsync(timeout, cancellationToken).ConfigureAwait(false);
            return _process.ExitCode;
        }
        catch (TimeoutException)
        {
            throw CreateFailure($"didn't end within {timeout.TotalSeconds:f0} s");
        }
    }

    /// <summary>Sends a signal to a process that must still run. Windows has no signals.</summary>
    public void Signal(ProcessSignal signal)
    {
        var number = signal switch
        {
            ProcessSignal.Stop when OperatingSystem.IsMacOS() => 17,
            ProcessSignal.Continue when OperatingSystem.IsMacOS() => 19,
            _ => (int)signal,
        };

        // Another process may have the id of one that has ended.
        var result = HasExited ? -1 : SendSignal(Id, number);
        if (result != 0)
        {
            throw CreateFailure($"ended before the signal {signal}");
        }
    }

    /// <summary>Kills the process, and doesn't wait.</summary>
    public void Kill(bool entireProcessTree = false)
    {
        if (!HasExited)
        {
            _process.Kill(entireProcessTree);
        }
    }

    /// <summary>Kills the process, and waits as <see cref="ExitAsync"/> does.</summary>
    public Task KillAsync(bool entireProcessTree = false)
    {
        Kill(entireProcessTree);
        return ExitAsync();
    }

    /// <summary>The end of the output.</summary>
    public override string ToString() => string.Join('\n', Lines.TakeLast(60));

    public void Dispose()
    {
        if (!HasExited)
        {
            Kill(entireProcessTree: true);
            _process.WaitForExit(ExitLimit);
        }

        _isDisposed = true;
        _process.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        if (!HasExited)
        {
            await KillAsync(entireProcessTree: true);
        }

        Dispose();
    }

    internal static string Describe(ProcessStartInfo start) =>
        $"'{string.Join(' ', start.ArgumentList.Prepend(start.FileName))}'";

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int SendSignal(int process, int signal);

    private FailException CreateFailure(string problem) =>
        FailException.ForFailure($"{_command} {problem}. The output was:\n{_transcript}");
}
