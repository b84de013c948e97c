namespace RpcNet.Architecture.Tests.Scripts;

[Tier(Tier.CI)]
public sealed class ResumeTests
{
    private const string Run = "./run-tests.sh --no-setup --no-build Fake";

    [Theory]
    [InlineData($"{Run} --nightly", true)]
    [InlineData($"{Run} --nightly; {Run}", true)]
    [InlineData(Run, false)]
    [InlineData($"{Run} --nightly; CODE=1 {Run} --nightly", false)]
    [InlineData($"{Run} --nightly; echo >>eng/lint.sh", false)]
    [InlineData($"{Run} --nightly; echo >new.cs", false)]
    [InlineData($"rm -rf .git; {Run} --nightly", false)]
    public async Task Resume_SkipsOnlyWhatPassedInTheSameTierWithTheSameFiles(string before, bool isSkipped)
    {
        using var machine = new FakeMachine();
        await machine.RunWithoutTerminalAsync(
            $"git init -q; echo artifacts >.gitignore; git add .; git -c user.name=a -c user.email=a@example.test commit -qm a; {before}");

        var (_, output) = await machine.RunWithoutTerminalAsync($"CODE=1 {Run} --nightly --resume");

        Assert.EndsWith(isSkipped ? "1 passed, 0 failed" : "1 passed, 1 failed", output.TrimEnd());
    }
}
