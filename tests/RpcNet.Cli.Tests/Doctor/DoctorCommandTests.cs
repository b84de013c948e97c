using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Cli.Commands;
using RpcNet.Cli.Tests.Services;
using RpcNet.Server;
using RpcNet.Transports;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.Cli.Tests.Doctor;

/// <summary>Each reason why a server can't be called, with a server that has it.</summary>
public sealed class DoctorCommandTests : IDisposable
{
    private readonly Tool _tool = new();

    private static bool HasQuic => Ngtcp2Transport.IsSupported || SystemNetQuicTransport.IsSupported;

    public void Dispose() => _tool.Dispose();

    [Fact]
    public async Task Server_ThatWorks_HasNoProblem()
    {
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet().AddService<IOrders, Orders>());
        var (code, findings) = await ExamineAsync($"localhost:{server.Port}");
        Assert.Equal((0, "Ok"), (code, findings["name"].Severity));
        Assert.Equal("Ok", findings["certificate"].Severity);
        Assert.Contains("answered in", findings["call"].Message);
    }

    [Fact]
    public async Task Name_ThatDoesNotResolve() => await AssertProblemAsync("name", "no-such-host.invalid", "no-such-host.invalid:61000");

    [Fact]
    public async Task Port_WithoutAnyone()
    {
        // Bound, so that nobody else gets the port, but not listening. UDP has no such state.
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await AssertProblemAsync("connection", "Nobody listens", $"127.0.0.1:{((IPEndPoint)socket.LocalEndPoint!).Port}");
    }

    /// <summary>A socket that swallows packets is what a client sees of a firewall.</summary>
    [Fact]
    [Tier(Tier.CI)]
    public async Task Udp_ThatIsBlocked()
    {
        Assert.SkipUnless(HasQuic, "No QUIC engine can be loaded on this machine.");
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet(), certificates: null, ("Transport:Engine", "Tcp"));
        using (var firewall = new UdpClient(new IPEndPoint(IPAddress.Loopback, server.Port)))
        {
            await AssertNoteAsync("UDP is blocked", "--timeout", "5");
        }

        await AssertNoteAsync("TCP only");

        async Task AssertNoteAsync(string expected, params string[] options)
        {
            var (code, findings) = await ExamineAsync([server.Address, .. options]);
            Assert.Equal((0, "Note"), (code, findings["connection"].Severity));
            Assert.Contains(expected, findings["connection"].Message);
        }
    }

    [Fact]
    public async Task Certificate_ThatIsNotTrusted()
    {
        await using var server = await PlainServer.StartAsync(new RpcServiceMap());
        await AssertProblemAsync("certificate", "isn't trusted here", server.Address);
    }

    [Fact]
    public async Task Certificate_ThatHasExpired()
    {
        await using var server = await PlainServer.StartAsync(new RpcServiceMap(), PlainServer.CreateCertificate(DateTimeOffset.UtcNow.AddDays(-9), DateTimeOffset.UtcNow.AddDays(-2)));
        await AssertProblemAsync("certificate", "expired at", server.Address);
    }

    [Fact]
    public async Task Clock_ThatIsWrong()
    {
        await using var server = await PlainServer.StartAsync(new RpcServiceMap(), PlainServer.CreateCertificate(DateTimeOffset.UtcNow.AddDays(2), DateTimeOffset.UtcNow.AddDays(9)));
        var finding = await AssertProblemAsync("certificate", "isn't valid before", server.Address);
        Assert.Contains("One of the clocks is wrong", finding.Advice);
    }

    [Fact]
    public async Task Certificate_ForAnotherName()
    {
        await IssueAsync("orders", "a", "a");
        await IssueAsync("orders", "me", "me", "--client");
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet(), _tool.PathOf("a"));
        var finding = await AssertProblemAsync("certificate", "not for 'other.example'", server.Address, "--certs", _tool.PathOf("me"), "--server-name", "other.example");
        Assert.Contains("--server-name a,", finding.Advice);
        Assert.Equal(0, (await ExamineAsync(server.Address, "--certs", _tool.PathOf("me"), "--server-name", "a")).Code);
    }

    [Fact]
    public async Task Server_OfAnotherCluster()
    {
        await IssueAsync("orders", "a", "a");
        await IssueAsync("billing", "me", "me", "--client");
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet(), _tool.PathOf("a"));
        await AssertProblemAsync("certificate", "belongs to the cluster 'orders', but the certificates here are those of 'billing'", server.Address, "--certs", _tool.PathOf("me"));
    }

    /// <summary>The server accepts the connection, and then asks who calls.</summary>
    [Fact]
    public async Task Caller_WithoutIdentity()
    {
        await IssueAsync("orders", "a", "a");
        await using var server = await ServerHost.StartAsync(static s => s.AddRpcNet().AddService<IOrders, Orders>(), _tool.PathOf("a"));
        var finding = await AssertProblemAsync("call", "Unauthenticated", server.Address, "--ca", _tool.PathOf("a/ca.crt"));
        Assert.Contains("--certs DIR", finding.Advice);
    }

    [Fact]
    public async Task Version_ThatIsNotCompatible()
    {
        await using var server = await PlainServer.StartAsync(new RpcServiceMap(), handler: new OtherProtocol());
        await AssertProblemAsync("version", "doesn't speak rpcnet/1", server.Address);
    }

    [Fact]
    public async Task Address_ThatIsMalformed()
    {
        var (code, _, errors) = await Tool.RunAsync("doctor", "orders");
        Assert.Equal(ExitCodes.Usage, code);
        Assert.Contains("HOST:PORT", errors);
    }

    private static async Task<(int Code, Dictionary<string, Found> Findings)> ExamineAsync(params string[] arguments)
    {
        var (code, output, errors) = await Tool.RunAsync(["doctor", .. arguments, "--json", .. arguments.Contains("--timeout") ? Array.Empty<string>() : ["--timeout", "60"]]);
        Assert.Equal("", errors);
        var findings = output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static l => JsonElement.Parse(l)).Select(static f => new Found(
            f.GetProperty("check").GetString()!, f.GetProperty("severity").GetString()!, f.GetProperty("message").GetString()!, f.GetProperty("advice").GetString()));
        return (code, findings.GroupBy(static f => f.Check).ToDictionary(static g => g.Key, static g => g.Last()));
    }

    private static async Task<Found> AssertProblemAsync(string check, string message, params string[] arguments)
    {
        var (code, findings) = await ExamineAsync(arguments);
        var problem = findings.Values.Last();
        Assert.Equal((ExitCodes.Failed, check, "Problem"), (code, problem.Check, problem.Severity));
        Assert.Contains(message, problem.Message);
        Assert.NotNull(problem.Advice);
        return problem;
    }

    private async Task IssueAsync(string cluster, string name, string folder, params string[] options)
    {
        if (!Directory.Exists(Path.Combine(_tool.PathOf("authorities"), cluster)))
        {
            Assert.Equal(0, (await _tool.CertsAsync("init", "--cluster", cluster)).Code);
        }

        var (code, _, errors) = await _tool.CertsAsync(["issue", name, "--cluster", cluster, "-o", _tool.PathOf(folder), .. options]);
        Assert.Equal((0, ""), (code, errors));
    }

    private sealed record Found(string Check, string Severity, string Message, string? Advice);

    private sealed class OtherProtocol : IConnectionHandler
    {
        public SslApplicationProtocol ApplicationProtocol { get; } = new("rpcnet/99");

        public Task HandleConnectionAsync(ITransportConnection connection, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
