using System.Diagnostics;

namespace RpcNet.Compatibility.Tests.Support;

internal static class Shell
{
    /// <summary>Returns the output of a program that must succeed.</summary>
    public static async Task<string> RunAsync(ProcessStartInfo start, int limitMinutes = 3)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        process.StandardInput.Close();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(limitMinutes));
        await using var killing = limit.Token.Register(() => process.Kill(entireProcessTree: true));
        var texts = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        var outcome = limit.IsCancellationRequested ? "didn't end" : $"ended with {process.ExitCode}";
        Assert.True(process.ExitCode == 0, $"'{start.FileName} {string.Join(' ', start.ArgumentList)}' {outcome}:\n{(texts[1].Length > 0 ? texts[1] : texts[0])}");
        return texts[0];
    }
}
