using System.Diagnostics;
using Xunit.Sdk;

namespace RpcNet.Architecture.Tests.Kit;

public sealed class ChildProcessTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Exit_AfterMoreThanThePipesHold_HasAllOutput()
    {
        await using var process = Start("seq 30000 >&2; { seq 30000; printf last; } & exit 3");

        Assert.Equal(3, await process.ExitAsync());
        Assert.Equal(60_001, process.Lines.Length);
        Assert.Equal($"{process.StandardError}last", process.StandardOutput);
    }

    [Fact]
    public async Task ReadLine_SkipsErrors_AndEndsWithNull()
    {
        await using var process = Start("""echo log >&2; read -r name; printf '%s\r\n' "$name" """);
        await process.Input.WriteLineAsync("Ada");

        Assert.Equal("Ada", await process.ReadLineAsync(Limit));
        Assert.Null(await process.ReadLineAsync(Limit));
    }

    [Fact]
    public async Task Waits_ThatFail_ShowTheOutput()
    {
        await using var process = Start("echo $((6 * 7)); read -r");
        await process.ExpectAsync("42", Limit);

        await AssertFailsAsync("didn't print", () => process.ExpectAsync("42", TimeSpan.Zero, from: 1));
        await AssertFailsAsync("didn't end", () => process.ExitAsync(TimeSpan.Zero));
        process.Input.Close();
        await AssertFailsAsync("ended without", () => process.ExpectAsync("more", Limit));

        static async Task AssertFailsAsync(string problem, Func<Task> wait) =>
            Assert.Matches($"{problem}.*\n42", (await Assert.ThrowsAsync<FailException>(wait)).Message);
    }

    [Fact]
    public async Task Signal_ReachesOnlyARunningProcess()
    {
        await using var process = Start("echo ready; read -r");
        await process.ExpectAsync("ready", Limit);
        process.Signal(ProcessSignal.Terminate);

        Assert.Equal(128 + 15, await process.ExitAsync());
        Assert.Throws<FailException>(() => process.Signal(ProcessSignal.Terminate));
    }

    [Fact]
    public async Task Dispose_EndsDescendants()
    {
        await using var process = Start("sleep 300 & echo ready; wait");
        await process.ExpectAsync("ready", Limit);
        process.Dispose();

        // The descendant would keep the output open.
        Assert.False(await process.WaitForOutputAsync(static () => false, "its last line", Limit));
    }

    [Fact]
    public async Task Shell_PassesInput_AndReportsFailures()
    {
        Needs.Scripts();
        Assert.Equal("text", await Shell.RunAsync("cat", [], "text"));
        await Assert.ThrowsAsync<TrueException>(() => Shell.RunAsync("false", []));
        Assert.Equal(127, (await Shell.TryAsync("rpcnet-missing-program", [])).ExitCode);
    }

    private static ChildProcess Start(string script)
    {
        Needs.Scripts();
        return new ChildProcess(new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardInput = true });
    }
}
