using System.Diagnostics;
using System.Text;
using System.Text.Json;
using RpcNet.Cli.Commands;
using RpcNet.Server;

namespace RpcNet.Cli.Tests;

/// <summary>The tool as a process: what isn't a terminal gets UTF-8, whatever the code page or the locale is.</summary>
[Tier(Tier.CI)]
public sealed class RedirectionTests
{
    private const string Text = "Müller, Łódź, 東京, 5 €";

    [Theory]
    [InlineData("say", RpcStatusCode.Ok)]
    [InlineData("fail", RpcStatusCode.NotFound)]
    public async Task Call_WithAnotherCodePage_ReadsAndWritesUtf8(string method, RpcStatusCode status)
    {
        var services = new RpcServiceMap()
            .MapUnary<string, string>("a/say", static (text, _, _) => new(text))
            .MapUnary<string, string>("a/fail", static (text, _, _) => throw new RpcFaultException(RpcStatusCode.NotFound, text));
        await using var server = await PlainServer.StartAsync(services.AddBuiltInServices());
        var tool = Path.Combine(AppContext.BaseDirectory, "rpcnet.dll");

        // As Latin-1, each byte is one character, and a byte order mark isn't dropped.
        var bytes = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(Text));
        var start = new ProcessStartInfo("dotnet", [tool, "call", "--insecure", server.Address, $"a/{method}", "-"])
        {
            Environment = { ["LC_ALL"] = "en_US.ISO-8859-1" },
            StandardInputEncoding = Encoding.Latin1,
            StandardOutputEncoding = Encoding.Latin1,
            StandardErrorEncoding = Encoding.Latin1,
        };
        var result = await Shell.TryAsync(start, TimeSpan.FromMinutes(1), $"\"{bytes}\"", TestContext.Current.CancellationToken);

        Assert.Equal(status == RpcStatusCode.Ok, result.ExitCode == 0);
        if (status == RpcStatusCode.Ok)
        {
            Assert.Equal(Text, JsonElement.Parse(Encoding.Latin1.GetBytes(result.StandardOutput)).GetString());
        }
        else
        {
            Assert.Contains(bytes, result.StandardError, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Json_ForPowerShell_IsAsciiWithTheSameValues()
    {
        var json = ExactOutput.ToAscii($$"""{"ü":"{{Text}} \\é 😀"}""");

        Assert.True(Ascii.IsValid(json), json);
        Assert.Equal($@"{Text} \é 😀", JsonElement.Parse(json).GetProperty("ü").GetString());
    }
}
