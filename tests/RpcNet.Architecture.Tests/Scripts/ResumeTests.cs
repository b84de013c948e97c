namespace RpcNet.Architecture.Tests.Scripts;

[Tier(Tier.System)]
public sealed class ResumeTests
{
    private const string Run = "./run-tests.sh --no-setup --no-build Fake";

    [Theory]
    [InlineData($"{Run} --all", true)]
    [InlineData($"{Run} --all; {Run}", true)]
    [InlineData(Run, false)]
    [InlineData($"{Run} --all; CODE=1 {Run} --all", false)]
    [InlineData($"{Run} --all; echo >>eng/lint.sh", false)]
    [InlineData($"{Run} --all; echo >new.cs", false)]
    [InlineData($"rm -rf .git; {Run} --all", false)]
    public async Task Resume_SkipsOnlyWhatPassedInTheSameTierWithTheSameFiles(string before, bool isSkipped)
    {
        using var machine = new FakeMachine();
        await machine.RunWithoutTerminalAsync(
            $"git init -q; echo artifacts >.gitignore; git add .; git -c user.name=a -c user.email=a@example.test commit -qm a; {before}");

        var (_, output) = await machine.RunWithoutTerminalAsync($"CODE=1 {Run} --all --resume");

        Assert.EndsWith(isSkipped ? "1 passed, 0 failed" : "1 passed, 1 failed", output.TrimEnd());
    }
}
