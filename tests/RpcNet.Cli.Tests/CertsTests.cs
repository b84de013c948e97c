using Microsoft.Extensions.Time.Testing;
using RpcNet.Cli.Certs;

namespace RpcNet.Cli.Tests;

public sealed class CertsTests : IDisposable
{
    private readonly Tool _tool = new();

    public void Dispose() => _tool.Dispose();

    [Fact]
    public async Task Identity_IsIssuedShownAndRenewed()
    {
        Assert.Contains("Created the authority of the cluster 'orders'", await SucceedAsync("init", "--cluster", "orders"));
        Assert.Contains("Issued the identity of the node 'orders-1' in the cluster 'orders'", await SucceedAsync("issue", "orders-1", "--host", "orders.example", "-o", _tool.PathOf("certs")));
        Assert.Contains("Issued the identity of the client 'web'", await SucceedAsync("issue", "web", "--client", "--days", "7", "-o", _tool.PathOf("web")));

        var shown = await SucceedAsync("show", _tool.PathOf("certs"));
        Assert.Contains("the node 'orders-1' of the cluster 'orders', reached at orders-1, localhost, orders.example", shown);
        Assert.Contains("in 824 days", shown);
        Assert.Contains("an authority", shown);
        Assert.Contains("in 6 days", await SucceedAsync("show", _tool.PathOf("web/tls.crt")));

        await FailAsync("tls.key already exists. To replace it, use --force", "issue", "orders-1", "-o", _tool.PathOf("certs"));
        await SucceedAsync("issue", "orders-1", "--force", "-o", _tool.PathOf("certs"));
        await FailAsync("ca.key already exists. To replace it, use --force", "init", "--cluster", "orders");
    }

    [Fact]
    public async Task Show_FolderWithADamagedFile_NamesTheFile()
    {
        Directory.CreateDirectory(_tool.PathOf("certs"));
        File.WriteAllText(_tool.PathOf("certs/cut.crt"), "-----BEGIN CERTIFICATE-----\nMIIB");

        await FailAsync("cut.crt: The PEM block in line 1 is incomplete", "show", _tool.PathOf("certs"));
    }

    [Theory]
    [InlineData("--client", "web", "client 'web'")]
    [InlineData("--operator", "web", "operator 'web'")]
    [InlineData("--agent", "WEB", "agent 'WEB'")]
    [InlineData("--operator", "web --client", "client 'web'")]
    [InlineData("--client", "web --member --host=web.example", "node 'web'")]
    [InlineData("--operator", "other --member", "node 'other'")]
    public async Task Renewal_KeepsTheRole_UnlessItNamesAnother(string first, string renewal, string expected)
    {
        await SucceedAsync("init");
        await SucceedAsync("issue", "web", first, "-o", _tool.PathOf("certs"));

        Assert.Contains(expected, await SucceedAsync(["issue", .. renewal.Split(' '), "--force", "-o", _tool.PathOf("certs")]));

        var mayJoin = (await SucceedAsync("show", _tool.PathOf("certs"))).Contains("the node", StringComparison.Ordinal);
        Assert.Equal(expected.StartsWith("node", StringComparison.Ordinal), mayJoin);
    }

    [Theory]
    [InlineData("tls.crt", "ca.crt")]
    [InlineData("ca.crt", "tls.crt")]
    public async Task Renewal_OfAChainInAnyOrder_KeepsTheRole(string first, string second)
    {
        await SucceedAsync("init");
        await SucceedAsync("issue", "web", "--client", "-o", _tool.PathOf("certs"));
        var chain = Array.ConvertAll([first, second], file => File.ReadAllText(_tool.PathOf($"certs/{file}")));
        await File.WriteAllLinesAsync(_tool.PathOf("certs/tls.crt"), chain, TestContext.Current.CancellationToken);

        Assert.Contains("client 'web'", await SucceedAsync("issue", "web", "--force", "-o", _tool.PathOf("certs")));
    }

    [Fact]
    public async Task Renewal_OfANode_KeepsItsHosts()
    {
        await SucceedAsync("init");
        await SucceedAsync("issue", "a", "--host", "a.example,10.0.0.5", "-o", _tool.PathOf("certs"));

        await SucceedAsync("issue", "a", "--force", "-o", _tool.PathOf("certs"));

        Assert.Contains("at a, localhost, a.example, 127.0.0.1, ::1, 10.0.0.5", await SucceedAsync("show", _tool.PathOf("certs")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----")]
    public async Task Renewal_OfADamagedCertificate_DoesNotGuessTheRole(string content)
    {
        await SucceedAsync("init");
        await SucceedAsync("issue", "web", "--client", "-o", _tool.PathOf("certs"));
        await File.WriteAllTextAsync(_tool.PathOf("certs/tls.crt"), content, TestContext.Current.CancellationToken);

        await FailAsync("is damaged", "issue", "web", "--force", "-o", _tool.PathOf("certs"));
    }

    [Fact]
    public async Task Certificates_OfANode_AreRevokedOnce()
    {
        await SucceedAsync("init");
        await SucceedAsync("issue", "a", "-o", _tool.PathOf("certs"));
        Assert.Contains(Path.Combine("authorities", "rpcnet", "ca.crl"), await SucceedAsync("revoke", "a"));
        await FailAsync("No certificate of 'a' is left to revoke", "revoke", "a");
    }

    [Fact]
    public async Task Identity_OfAnAgent_IsIssuedShownAndRevoked()
    {
        await SucceedAsync("init", "--cluster", "orders");
        string[] issue = ["issue", "office-1", "--agent", "-o", _tool.PathOf("certs")];
        foreach (var other in (string[])["--client", "--operator", "--host=a"])
        {
            await FailAsync(2, "Use --agent without", [.. issue, other]);
        }

        Assert.Contains("Issued the identity of the agent 'office-1'", await SucceedAsync(issue));
        Assert.Contains("the agent 'office-1' of the cluster 'orders'", await SucceedAsync("show", _tool.PathOf("certs")));
        Assert.Contains("Revoked the certificates of 'office-1'", await SucceedAsync("revoke", "office-1"));
    }

    [Fact]
    public async Task Mistakes_AreExplained()
    {
        await FailAsync("Create it with: rpcnet certs init", "issue", "a");
        await SucceedAsync("init", "--cluster", "orders");
        await FailAsync("has no authority of the cluster 'billing'", "issue", "a", "--cluster", "billing");
        await SucceedAsync("init", "--cluster", "billing");
        await FailAsync("Choose one with --cluster: billing, orders", "issue", "a");
        await FailAsync("'a b' can't be a name in a certificate", "issue", "a b", "--cluster", "orders", "-o", _tool.PathOf("certs"));
        await FailAsync("'a_b/' is neither a DNS name nor an IP address", "issue", "a", "--host", "a_b/", "--cluster", "orders", "-o", _tool.PathOf("certs"));
        await FailAsync(2, "--host is for members", "issue", "a", "--client", "--host", "b", "--cluster", "orders");
        await FailAsync(2, "--days must be from 1 to 3650", "issue", "a", "--days", "0", "--cluster", "orders");
        await FailAsync("'Orders' can't be the name of a cluster", "init", "--cluster", "Orders");
        await FailAsync("no-such-file", "show", _tool.PathOf("no-such-file"));
        Assert.False(Directory.Exists(_tool.PathOf("certs")));
    }

    [Fact]
    public async Task Certificate_Expired_IsShownAndChangesTheExitCode()
    {
        await SucceedAsync("init");
        await SucceedAsync("issue", "a", "--days", "1", "-o", _tool.PathOf("certs"));
        var output = new StringWriter();
        Assert.Equal(1, ShowCommand.Show(_tool.PathOf("certs"), output, new FakeTimeProvider(TimeProvider.System.GetUtcNow().AddDays(2))));
        Assert.Contains("EXPIRED", output.ToString());
    }

    [Fact]
    public async Task Help_TeachesTheTwoCommands()
    {
        var help = await SucceedAsync("--help");
        Assert.Contains("rpcnet certs init", help);
        Assert.Contains("rpcnet certs issue worker-1", help);
    }

    private async Task<string> SucceedAsync(params string[] arguments)
    {
        var (code, output, errors) = await _tool.CertsAsync(arguments);
        Assert.True(code == 0, errors);
        return output;
    }

    private Task FailAsync(string message, params string[] arguments) => FailAsync(1, message, arguments);

    private async Task FailAsync(int expected, string message, params string[] arguments)
    {
        var (code, _, errors) = await _tool.CertsAsync(arguments);
        Assert.Equal(expected, code);
        Assert.Contains(message, errors);
    }
}
