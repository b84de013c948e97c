using System.Diagnostics;
using RpcNet.Cli.Tests.Services;
using RpcNet.Server;

namespace RpcNet.Cli.Tests.Completion;

public sealed class CompletionTests(OrdersServer server) : IClassFixture<OrdersServer>
{
    [Fact]
    public async Task Methods_ComeFromTheServer()
    {
        Assert.Contains("shop.v1.Orders/Clear", await SuggestAsync($"rpcnet call --timeout 60 {server.Address} shop.v1.Orders/"));
        Assert.Contains("shop.v1.Orders/Clear", await SuggestAsync($"rpcnet describe --timeout 60 {server.Address} "));
        Assert.DoesNotContain("shop.v1.Orders/Clear", await SuggestAsync("rpcnet call 127.0.0.1:1 shop.v1.Orders/"));
        Assert.Contains("describe", await SuggestAsync("rpcnet de"));
    }

    /// <summary>A shell would run what a server puts into its line.</summary>
    [Fact]
    public async Task Names_ThatAShellWouldRun_AreLeftOut()
    {
        await using var hostile = await PlainServer.StartAsync(new RpcServiceMap()
            .MapUnary<string, string>("a/$(touch x)", static (text, _, _) => new(text))
            .MapUnary<string, string>("a/b", static (text, _, _) => new(text))
            .AddBuiltInServices());
        Assert.Equal(["a/b"], (await SuggestAsync($"rpcnet call --insecure --timeout 60 {hostile.Address} a/")).Where(static s => s.Contains('/')));
    }

    /// <summary>Runs the script in a real shell, as the Tab key does.</summary>
    [Fact]
    [Tier(Tier.CI)]
    public async Task Bash_CompletesAMethod()
    {
        Assert.SkipUnless(File.Exists("/bin/bash") && Environment.ProcessPath is not null, "There's no bash.");
        const string Script = """
            rpcnet() { dotnet "$TOOL" "$@"; }
            eval "$(rpcnet completion bash)"
            COMP_WORDS=(rpcnet call --timeout 60 "$TARGET" shop.v1.Orders/W) COMP_CWORD=5
            COMP_LINE="${COMP_WORDS[*]}" COMP_POINT=${#COMP_LINE}
            _rpcnet
            printf '%s\n' "${COMPREPLY[@]}"
            """;
        var start = new ProcessStartInfo("/bin/bash", ["-c", Script]);
        start.Environment["TOOL"] = Path.Combine(AppContext.BaseDirectory, "rpcnet.dll");
        start.Environment["TARGET"] = server.Address;
        var bash = await Shell.TryAsync(start, cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal("shop.v1.Orders/Watch\nshop.v1.Orders/Who\n", bash.StandardOutput);
    }

    [Theory]
    [InlineData("bash", "complete -o default -F _rpcnet rpcnet")]
    [InlineData("zsh", "compdef _rpcnet rpcnet")]
    [InlineData("pwsh", "Register-ArgumentCompleter")]
    public async Task Shells_HaveAScript(string shell, string text) => Assert.Contains(text, (await Tool.RunAsync("completion", shell)).Output);

    private static async Task<string[]> SuggestAsync(string line)
    {
        var (code, output, _) = await Tool.RunAsync($"[suggest:{line.Length}]", line);
        Assert.Equal(0, code);
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }
}
