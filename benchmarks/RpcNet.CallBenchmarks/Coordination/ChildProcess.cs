using System.Diagnostics;
using System.Threading.Channels;
using RpcNet.CallBenchmarks.Children;

namespace RpcNet.CallBenchmarks.Coordination;

/// <summary>A child of the coordinator. Disposal ends it: by the end of its input, or by force after two seconds.</summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);

    private readonly Process _process;
    private readonly string _name;
    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly Task _reading;
    private readonly Task _readingErrors;
    private string? _firstError;

    private ChildProcess(Process process, string name, string? logFile)
    {
        _process = process;
        _name = name;
        _reading = ReadAsync();
        _readingErrors = ReadErrorsAsync(logFile);
    }

    public int Id => _process.Id;

    /// <summary>The processor time that the child has used. The child must still run.</summary>
    public TimeSpan ProcessorTime => _process.TotalProcessorTime;

    /// <summary>The command that starts this program.</summary>
    public static string[] ThisProgram => Path.GetFileNameWithoutExtension(Environment.ProcessPath) == "dotnet"
        ? [Environment.ProcessPath!, Environment.GetCommandLineArgs()[0]]
        : [Environment.ProcessPath!];

    /// <summary>Starts this program again with other arguments, on the first cores of the machine.</summary>
    public static ChildProcess Start(
        string name, int cores, IReadOnlyDictionary<string, string> environment, params IReadOnlyList<string> arguments) =>
        Start(ThisProgram, name, cores, environment, arguments);

    /// <summary>Starts a build of this program on the first cores of the machine.</summary>
    public static ChildProcess Start(
        string[] program, string name, int cores, IReadOnlyDictionary<string, string> environment, IReadOnlyList<string> arguments)
    {
        // The runtime decides by the cores that it may use at the start, so it can't be restricted afterwards.
        string[] command = cores == Environment.ProcessorCount ? program : ["taskset", "-c", $"0-{cores - 1}", .. program];
        return Start(name, command, environment, arguments, logFile: null);
    }

    /// <summary>Starts a build of this program behind commands that replace themselves, such as nsenter.</summary>
    /// <param name="command">Those commands and the program.</param>
    /// <param name="name">The child's name in errors.</param>
    /// <param name="environment">Further variables.</param>
    /// <param name="logFile">The file for the child's standard error; null for none.</param>
    /// <param name="arguments">The program's arguments.</param>
    public static ChildProcess StartBehind(
        string[] command, string name, IReadOnlyDictionary<string, string> environment, string? logFile, params IReadOnlyList<string> arguments) =>
        Start(name, command, environment, arguments, logFile);

    private static ChildProcess Start(
        string name, string[] command, IReadOnlyDictionary<string, string> environment, IReadOnlyList<string> arguments, string? logFile)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var argument in arguments)
        {
            start.ArgumentList.Add(argument);
        }

        foreach (var (key, value) in environment)
        {
            start.Environment[key] = value;
        }

        return new ChildProcess(Process.Start(start) ?? throw new InvalidOperationException($"{name} did not start."), name, logFile);
    }

    /// <summary>Writes a command.</summary>
    public async Task SendAsync<T>(string word, T value)
    {
        await _process.StandardInput.WriteLineAsync(LineProtocol.Format(word, value));
        await _process.StandardInput.FlushAsync();
    }

    /// <summary>Waits for an event.</summary>
    /// <exception cref="ChildFailedException">The child reported a failure, ended, or stayed silent.</exception>
    public async Task<T> ReceiveAsync<T>(string expected, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        try
        {
            var (word, json) = LineProtocol.Split(await _lines.Reader.ReadAsync(limit.Token));
            return word == expected
                ? LineProtocol.Parse<T>(json)
                : throw new ChildFailedException($"{_name}: {(word == LineProtocol.Failed ? LineProtocol.Parse<string>(json) : word)}");
        }
        catch (ChannelClosedException)
        {
            await _readingErrors;
            throw new ChildFailedException($"{_name} ended: {_firstError}");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ChildFailedException($"{_name} said nothing for {timeout.TotalSeconds:0} s");
        }
    }

    /// <summary>Takes all events that have arrived, and returns those of one kind.</summary>
    public List<T> TakeAll<T>(string expected)
    {
        List<T> values = [];
        while (_lines.Reader.TryRead(out var line))
        {
            var (word, json) = LineProtocol.Split(line);
            if (word == expected)
            {
                values.Add(LineProtocol.Parse<T>(json));
            }
        }

        return values;
    }

    /// <summary>Sends a signal, such as TERM.</summary>
    public async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("sh", ["-c", $"kill -{signal} {_process.Id}"]);
        await kill.WaitForExitAsync();
    }

    /// <summary>Waits until the child ends by itself.</summary>
    /// <exception cref="ChildFailedException">The child still runs.</exception>
    public async Task WaitForExitAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            await _process.WaitForExitAsync(cancellationToken).WaitAsync(timeout, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new ChildFailedException($"{_name} didn't end within {timeout.TotalSeconds:0} s");
        }
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            _process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The child ended first.
        }

        using (var limit = new CancellationTokenSource(ExitTimeout))
        {
            try
            {
                await _process.WaitForExitAsync(limit.Token);
            }
            catch (OperationCanceledException)
            {
                _process.Kill();
                await _process.WaitForExitAsync();
            }
        }

        await Task.WhenAll(_reading, _readingErrors);
        _process.Dispose();
    }

    private async Task ReadAsync()
    {
        while (await _process.StandardOutput.ReadLineAsync() is { } line)
        {
            _lines.Writer.TryWrite(line);
        }

        _lines.Writer.Complete();
    }

    // Read to the end, or the child would block when the pipe is full; an unhandled exception's first line says enough.
    private async Task ReadErrorsAsync(string? logFile)
    {
        await using var log = logFile is null ? TextWriter.Null : File.CreateText(logFile);
        while (await _process.StandardError.ReadLineAsync() is { } line)
        {
            _firstError ??= line;
            await log.WriteLineAsync(line);
        }
    }
}

/// <summary>A child cannot go on.</summary>
internal sealed class ChildFailedException(string message) : Exception(message);
