using System.Text;
using System.Text.RegularExpressions;

namespace RpcNet.Deployment.Tests;

/// <summary>Follows docs/get-started/production.md to the letter, in a network namespace where its ports are free.</summary>
[Tier(Tier.Nightly)]
public sealed partial class ProductionPageTests
{
    [Theory]
    [InlineData("bash")]
    [InlineData("zsh")]
    public async Task Page_FollowedInAnEmptyFolder_RestartsThreeProcessesWithoutAFailedCall(string shell)
    {
        Assert.SkipUnless(File.Exists($"/bin/{shell}"), $"{shell} isn't installed.");
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "A network namespace needs Linux and root.");
        using var folder = new ReaderFolder();
        await folder.PackAsync();
        var page = File.ReadAllText(Path.Combine(Repository.Root, "docs", "get-started", "production.md"));
        var certificates = page.IndexOf("## 2. ", StringComparison.Ordinal);

        // The first step restores packages, so it needs the machine's network.
        await Shell.RunAsync(folder.Command(shell, "-ec", ToScript(page[..certificates])));

        // The end of the process namespace also ends the members that a failed script leaves behind.
        var script = $"ip link set lo up\n{ToScript(page[certificates..])}";
        var rest = folder.Command("unshare", "--net", "--pid", "--mount-proc", "--kill-child", shell, "-ec", script);
        rest.Environment["PATH"] = $"{Repository.Binaries("src", "RpcNet.Cli")}:{rest.Environment["PATH"]}:/usr/sbin";
        rest.Environment["XDG_DATA_HOME"] = folder.Root;
        var (code, printed) = await Shell.TryAsync(rest, TimeSpan.FromMinutes(10));

        // The exit code of "rpcnet bench" is 1 if a call has failed.
        Assert.True(code == 0, printed);
        Assert.Equal(3, Regex.Count(printed, @"app-\d +alive"));
        Assert.Matches(@"calls +[1-9]\d*/s", printed);
        foreach (var member in new[] { "app-1", "app-2", "app-3" })
        {
            var log = File.ReadAllText(Path.Combine(folder.Root, member, "log.txt"));
            Assert.Equal(2, Regex.Count(log, "Hosting environment: Production"));
        }
    }

    private static string ToScript(string page)
    {
        var script = new StringBuilder();
        foreach (Match block in Block().Matches(page))
        {
            var text = block.Groups["text"].Value;
            var file = block.Groups["file"];
            script.Append(file.Success ? $"cat >{file.Value} <<'END'\n{text}END\n" : text);
        }

        return script.ToString();
    }

    [GeneratedRegex(@"^```(?:sh|\w+ file=(?<file>\S+))\n(?<text>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();
}
