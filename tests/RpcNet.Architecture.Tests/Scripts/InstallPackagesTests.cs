using System.Text.RegularExpressions;

namespace RpcNet.Architecture.Tests.Scripts;

/// <summary>No script changes the system from a terminal without a yes.</summary>
[Tier(Tier.CI)]
public sealed class InstallPackagesTests
{
    private const string Script = "eng/setup/lint.sh";
    private const string RunTests = "./run-tests.sh --ci --no-build Fake";

    [Theory]
    [InlineData("y", true)]
    [InlineData("Yes", true)]
    [InlineData("", false)]
    [InlineData("no", false)]
    [InlineData("you choose", false)]
    public async Task Script_AtATerminal_InstallsOnlyAfterAYes(string answer, bool installs)
    {
        using var machine = new FakeMachine();
        var (code, output) = await machine.RunAtTerminalAsync(Script, answer);
        Assert.Contains($"Install shellcheck with apt-get? {FakeMachine.Prompt}", output);
        Assert.Equal(installs ? (0, 1) : (1, 0), (code, machine.AptCalls.Length));
    }

    [Theory]
    [InlineData($"{Script} </dev/null >log 2>&1")]
    [InlineData($"set -m; {Script} & wait $!")]
    public async Task Script_RedirectedOrInTheBackgroundOfATerminal_InstallsNothingWithoutAYes(string command)
    {
        using var machine = new FakeMachine();
        Assert.Equal(1, (await machine.RunAtTerminalAsync(command, "")).Code);
        Assert.Empty(machine.AptCalls);
    }

    [Fact]
    public async Task Script_WithAYesInAdvance_DoesNotAsk()
    {
        using var machine = new FakeMachine();
        Assert.DoesNotContain(FakeMachine.Prompt, (await machine.RunAtTerminalAsync($"RPCNET_INSTALL=yes {Script}", "")).Output);
        Assert.Single(machine.AptCalls);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Script_WithoutATerminal_InstallsAsRootOrWithSudo(bool isRoot)
    {
        using var machine = new FakeMachine(isRoot, hasPasswordlessSudo: !isRoot);
        Assert.Equal(0, (await machine.RunWithoutTerminalAsync(Script)).Code);
        Assert.EndsWith("install -y --no-install-recommends shellcheck", Assert.Single(machine.AptCalls));
    }

    [Fact]
    public async Task QuicLibrary_OnDebian12_NamesTheOtherReleaseBeforeAptRuns()
    {
        using var machine = new FakeMachine();
        Assert.SkipUnless(File.ReadAllText("/etc/os-release").Contains("Debian GNU/Linux 12", StringComparison.Ordinal), "Only Debian 12 needs another release.");
        var (_, output) = await machine.RunAtTerminalAsync("eng/setup/native.sh", "");
        Assert.Matches(@"another Debian release.*Install libngtcp2-16 \(from trixie\) and libngtcp2-crypto-gnutls8 ", output);
        Assert.Empty(machine.AptCalls);
    }

    [Theory]
    [InlineData(RunTests)]
    [InlineData($"{RunTests} | tee log")]
    [InlineData($"{RunTests} 2>&1 | tee log")]
    public async Task RunTests_AtATerminal_ReadsTheAnswers(string command)
    {
        using var machine = new FakeMachine();
        var (_, output) = await machine.RunAtTerminalAsync(command, "y");
        Assert.Contains(machine.AptCalls, static call => call.EndsWith(" shellcheck", StringComparison.Ordinal));
        Assert.EndsWith("\n1 passed, 0 failed\n", output);
    }

    [Theory]
    [InlineData(true, "you didn't agree to install shellcheck")]
    [InlineData(false, "installing shellcheck needs root")]
    public async Task RunTests_RefusedOrWithoutRoot_PassesAndSaysWhatItSkipped(bool isRoot, string reason)
    {
        using var machine = new FakeMachine(isRoot);
        var (code, output) = await machine.RunAtTerminalAsync(RunTests, isRoot ? "" : "y");
        Assert.Empty(machine.AptCalls);
        Assert.DoesNotContain("Password", output);
        Assert.Contains($"skipped the check of new shell scripts: {reason}", output[output.IndexOf("RpcNet.Fake.Tests", StringComparison.Ordinal)..]);
        Assert.EndsWith("\n1 passed, 0 failed\n", output);
        Assert.Equal(0, code);
    }

    [Fact]
    public void Scripts_OtherThanTheOneThatAsks_NeitherInstallNorUseSudo() => Assert.Equal(
        ["install-packages.sh"],
        from file in FakeMachine.Scripts

        // Without strings, comments and help texts, which may name such commands.
        let commands = Regex.Replace(File.ReadAllText(file), "\"[^\"\n]*\"|'[^'\n]*'|#.*|(?s:<<'(\\w+)'.*?\n\\1\n)", "")
        where Regex.IsMatch(commands, @"\bapt(-get)? .*\binstall -|\bsudo ")
        select Path.GetFileName(file));
}
