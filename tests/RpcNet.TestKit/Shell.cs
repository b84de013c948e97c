using System.ComponentModel;
using System.Diagnostics;

namespace RpcNet.TestKit;

/// <summary>Runs a <see cref="ChildProcess"/> to its end.</summary>
public static class Shell
{
    public static Task<string> RunAsync(string program, string[] arguments, string? input = null) =>
        RunAsync(new ProcessStartInfo(program, arguments), input: input);

    /// <summary>Returns the standard output of a program that must succeed.</summary>
    public static async Task<string> RunAsync(
        ProcessStartInfo start, TimeSpan? limit = null, string? input = null, CancellationToken cancellationToken = default)
    {
        var result = await TryAsync(start, limit, input, cancellationToken).ConfigureAwait(false);
        Assert.True(
            result.ExitCode == 0,
            $"{ChildProcess.Describe(start)} ended with {result.ExitCode}:\n{result.Output}\n{input}");
        return result.StandardOutput;
    }

    public static Task<ProcessResult> TryAsync(string program, string[] arguments) =>
        TryAsync(new ProcessStartInfo(program, arguments));

    /// <summary>Runs a program that may fail. As in a shell, the exit code is 127 if it isn't installed.</summary>
    /// <param name="limit">When the program is killed and the test fails. The default is never.</param>
    public static async Task<ProcessResult> TryAsync(
        ProcessStartInfo start, TimeSpan? limit = null, string? input = null, CancellationToken cancellationToken = default)
    {
        start.RedirectStandardInput = true;
        try
        {
            using var process = new ChildProcess(start);
            await process.Input.WriteAsync(input).ConfigureAwait(false);
            process.Input.Close();
            var code = await process.ExitAsync(limit ?? Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
            return new ProcessResult(code, process.StandardOutput, process.StandardError);
        }
        catch (Win32Exception e)
        {
            return new ProcessResult(127, "", e.Message);
        }
    }
}
