using System.CommandLine;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Server;

namespace RpcNet.Cli.Tests;

/// <summary>No command prints a server's control characters or the user's secrets.</summary>
public sealed class PrintableOutputTests
{
    private const string Hostile = "東京\nforged\e[2J\u009B\u2028\u202E";
    private const string Escaped = @"東京\nforged\u001B[2J\u009B\u2028\u202E";

    [Fact(Timeout = 120_000)]
    public async Task ClusterCommands_EscapeWhatAMemberSays()
    {
        await using var member = await ServerHost.StartAsync(
            static s => s.AddRpcNet().AddCluster(), null, ("Cluster:NodeId", "a"), ("Cluster:Tags:label", Hostile), ("Cluster:Tags:zone", Hostile));
        string[][] commands = [["members"], ["tag", "a", "gpu=true"], ["drain", "a"], ["drain", "a", "--undo"], ["events"], ["top", "--once"], ["evict", "a"]];
        foreach (var command in commands)
        {
            var results = await Task.WhenAll(RunAsync([.. command, "--cluster", member.Address]), RunAsync([.. command, "--json", "--cluster", member.Address]));
            Assert.True(command[0] is "top" or "evict" || results.All(static r => r.Output.Contains(Escaped, StringComparison.Ordinal)), string.Join(' ', results));
            if (command is ["members"])
            {
                Assert.Equal(Hostile, JsonElement.Parse(results[1].Output).GetProperty("members")[0].GetProperty("tags").GetProperty("zone").GetString());
            }
        }
    }

    [Fact(Timeout = 120_000)]
    public async Task ServiceCommands_EscapeWhatAServerSays()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var name = new X500DistinguishedNameBuilder();
        name.AddCommonName(Hostile);
        using var certificate = new CertificateRequest(name.Build(), key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        using var interruption = new CancellationTokenSource();
        var benchCalls = 0;
        var services = new RpcServiceMap()
            .MapUnary<string, string>("a/bench", (_, _, _) =>
            {
                // The second call shows that the tool has seen the first fault.
                if (Interlocked.Increment(ref benchCalls) == 2)
                {
                    interruption.Cancel();
                }

                throw new RpcFaultException(RpcStatusCode.NotFound, Hostile);
            })
            .MapUnary<string, string>("a/fail", static (text, _, _) => throw new RpcFaultException(RpcStatusCode.NotFound, Hostile + text))
            .MapUnary<string, string>("a/say", static (text, _, _) => new(Hostile + text))
            .MapUnary<string, string>($"a/{Hostile}", static (text, _, _) => new(text));
        await using var server = await PlainServer.StartAsync(services.AddBuiltInServices(), certificate);
        using var tool = new Tool();
        await File.WriteAllTextAsync(tool.PathOf("tls.crt"), certificate.ExportCertificatePem(), TestContext.Current.CancellationToken);
        string[] target = ["--insecure", server.Address];
        string[][] commands =
        [
            ["describe", .. target], ["describe", .. target, "--json"], ["describe", .. target, $"a/{Hostile}"],
            ["call", .. target, "a/fail", "\"\"", "--explain"],
            ["doctor", server.Address], ["doctor", server.Address, "--json"], ["certs", "show", tool.PathOf("tls.crt")],
        ];
        Assert.All(await Task.WhenAll(commands.Select(RunAsync)), static r => Assert.Contains(Escaped, r.Output + r.Errors, StringComparison.Ordinal));

        string[] bench = ["bench", .. target, "a/bench", "\"\"", "-s", "60", "-c", "1"];
        var measured = await Tool.RunAsync(bench, TextReader.Null, interruption: interruption.Token);
        Assert.Contains(Escaped, AssertPrintable(measured).Output, StringComparison.Ordinal);

        var data = key.ExportPkcs8PrivateKeyPem() + new string('x', 20_000);
        Assert.Equal(Hostile + data, JsonElement.Parse((await RunAsync(["call", .. target, "a/say", JsonSerializer.Serialize(data)])).Output).GetString());
        Assert.Contains($"{Escaped}[hidden]", (await RunAsync(["call", .. target, "a/fail", "\"hunter22\"", "--token", "hunter22"])).Errors, StringComparison.Ordinal);
        Assert.Contains("'authorization:…'", (await RunAsync(["call", .. target, "a/say", "\"\"", "-m", "authorization: hunter22"])).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Secret_InAnyOptionOrArgument_IsNotRepeated()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var pem = key.ExportPkcs8PrivateKeyPem();
        string[] secrets =
        [
            pem, pem.ReplaceLineEndings(@"\n"), pem.ReplaceLineEndings(""), Convert.ToBase64String(key.ExportPkcs8PrivateKey()),
            Convert.ToBase64String(Encoding.ASCII.GetBytes(pem)), $"eyJhbGciOiJIUzI1NiJ9.e30.{new string('Q', 43)}", "https://alice:hunter22hunter22@[::1]/",
        ];
        var places = Program.CreateRoot().Subcommands.SelectMany(static c => ListPlaces(c, [c.Name])).ToList();
        Assert.InRange(places.Count, 100, 1000);
        foreach (var (words, name, secret) in places.SelectMany(p => secrets.Select(s => (p.Words, p.Name, s))))
        {
            var result = await Tool.RunAsync([.. words, secret]);
            Assert.True(result.Code == 2 && result.Errors.Contains(name, StringComparison.Ordinal), $"{string.Join(' ', words)}: {result}");
            Assert.DoesNotContain(secret.Chunk(8).SkipLast(1), piece => (result.Output + result.Errors).Contains(new string(piece), StringComparison.Ordinal));
        }

        // Without quotes, a shell makes an argument of each line.
        Assert.StartsWith("rpcnet: An extra argument looks like a key", (await Tool.RunAsync(["members", "--ca", .. pem.Split()])).Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Xy3kQ9zLw2Rv/8mTn5Hb1JcF7dAe/0sGu4PiV6oKqWE=")]
    [InlineData("Xy3kQ9zLw2Rv//mTn5Hb1JcF7dAe/0sGu4PiV6oKqWE")]
    [InlineData("./Xy3kQ9zLw2Rv//mTn5Hb1JcF7dAe/0sGu4PiV6oKqWE=")]
    public async Task RandomKey_AsAPath_IsNotRepeated(string key)
    {
        await using var server = await PlainServer.StartAsync(
            new RpcServiceMap().MapUnary<string, string>("a/say", static (text, _, _) => new(text)).AddBuiltInServices());
        string[][] commands =
        [
            ["describe", server.Address, "--certs", key], ["describe", server.Address, $"--ca={key}"],
            ["doctor", server.Address, "--certs", key], ["doctor", server.Address, "--ca", key],
            ["call", "--insecure", server.Address, "a/say", $"@{key}"], ["certs", "show", key],
            ["certs", "revoke", "a", "--authorities", key],
        ];
        foreach (var command in commands)
        {
            var result = await Tool.RunAsync(command);
            Assert.NotEqual(0, result.Code);
            Assert.DoesNotMatch("(?i)kQ9zLw2Rv|mTn5Hb1JcF7dAe|sGu4PiV6oKqWE", result.Output + result.Errors);
        }
    }

    /// <summary>The words before each place for a value, and the name that the error has. No target is valid, so nothing is sent.</summary>
    private static IEnumerable<(string[] Words, string Name)> ListPlaces(Command command, string[] path) =>
    [
        .. command.Options.Select(o => ((string[])[.. path, o.Name], o.Name == "--token" || o.ValueType == typeof(bool) ? "" : o.Name)),
        .. command.Arguments.Select((a, i) => ((string[])[.. path, .. Enumerable.Repeat("x", i)], a.Name == "JSON" ? "" : a.Name)),
        .. command.Subcommands.SelectMany(c => ListPlaces(c, [.. path, c.Name])),
    ];

    private static async Task<ToolResult> RunAsync(string[] arguments) => AssertPrintable(await Tool.RunAsync(arguments));

    private static ToolResult AssertPrintable(ToolResult result)
    {
        Assert.DoesNotMatch("\nforged|[\e\u009B\u2028\u202E]", result.Output + result.Errors);
        return result;
    }
}
