using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace RpcNet.Cli.Tests;

/// <summary>A name keeps its role, unless a flag names another.</summary>
public sealed class CertsRoleTests : IDisposable
{
    private const string Refused = "refused";

    private static readonly string[] Roles = ["member", "client", "operator", "agent"];

    private readonly Tool _tool = new();

    public static TheoryData<string> RoleNames => [.. Roles];

    private string Authority => _tool.PathOf(Path.Combine("authorities", "rpcnet"));

    public void Dispose() => _tool.Dispose();

    [Theory]
    [MemberData(nameof(RoleNames))]
    public async Task Renewal_KeepsTheRole_WhateverBecameOfTheCertificate(string role)
    {
        await RunAsync("init");
        foreach (var fate in (string[])["kept", "deleted", "revoked"])
        {
            foreach (var (renewed, folder) in ((string, string)[])[("a", "a"), ("b", "other"), ("C", "c"), ("D", "other")])
            {
                var name = $"{fate}-{renewed.ToLowerInvariant()}";
                await IssueAsync(role == "member" ? name : $"{name} --{role}", name);
                if (fate == "deleted")
                {
                    File.Delete(_tool.PathOf($"{name}/tls.crt"));
                }
                else if (fate == "revoked")
                {
                    await RunAsync("revoke", name);
                }

                Assert.Equal((name, role), (name, await IssueAsync($"{fate}-{renewed} --force", $"{fate}-{folder}")));
            }
        }
    }

    [Theory]
    [MemberData(nameof(RoleNames))]
    public async Task KnownName_WithoutAFlag_BecomesNoMember(string role)
    {
        await RunAsync("init");
        await IssueAsync(role == "member" ? "acme" : $"acme --{role}", "first");

        var expected = role == "member" ? role : Refused;
        Assert.Equal(expected, await IssueAsync("acme", "second"));
        Assert.Equal(expected, await IssueAsync("Acme --host acme.example", "third"));
        Assert.Equal(expected, await IssueAsync("acme --host acme.example --force", "fourth"));
    }

    [Theory]
    [InlineData("agent")]
    [InlineData("operator")]
    [InlineData("client")]
    public async Task Renewal_WithAHostOrAnotherName_MakesNoMember(string role)
    {
        await RunAsync("init");
        await IssueAsync($"acme --{role}", "first");

        Assert.Equal(Refused, await IssueAsync("acme --host acme.example --force", "first"));
        Assert.Equal(Refused, await IssueAsync("amce --force", "first"));
        Assert.Equal("member", await IssueAsync("worker", "worker"));
        Assert.Equal(Refused, await IssueAsync("worker --force", "first"));
    }

    [Theory]
    [MemberData(nameof(RoleNames))]
    public async Task Flag_ChangesTheRole_WhichItsFolderThenKeeps(string role)
    {
        await RunAsync("init");
        foreach (var next in Roles.Where(other => other != role))
        {
            Assert.Equal(role, await IssueAsync($"{next} --{role}", next));
            Assert.Equal(next, await IssueAsync($"{next} --{next} --force", next));
            Assert.Equal(next, await IssueAsync($"{next} --force", next));

            // The name has certificates of two roles now.
            Assert.Equal(Refused, await IssueAsync($"{next} --force", "elsewhere"));
        }
    }

    [Fact]
    public async Task Folder_WithARoleThatWasRevoked_DoesNotBringItBack()
    {
        await RunAsync("init");
        await IssueAsync("acme", "first");
        await RunAsync("revoke", "acme");
        await IssueAsync("acme --agent", "second");

        Assert.Equal(Refused, await IssueAsync("acme --force", "first"));
        Assert.Equal("agent", await IssueAsync("acme --force", "third"));
    }

    [Fact]
    public async Task Renewal_AfterTheAuthorityWasReplaced_KeepsTheRole()
    {
        await RunAsync("init");
        await IssueAsync("acme --agent", "first");
        await RunAsync("init", "--force");

        Assert.Equal("agent", await IssueAsync("acme --force", "second"));
    }

    /// <summary>A stored folder may lack the records of revoked certificates, and a copy of an authority may have none.</summary>
    [Theory]
    [InlineData("revoked")]
    [InlineData("issued")]
    public async Task Authority_WithoutTheRecord_DoesNotGuessAMember(string missing)
    {
        await RunAsync("init");
        await IssueAsync("acme --agent", "first");
        if (missing == "revoked")
        {
            await RunAsync("revoke", "acme");
        }

        foreach (var folder in Directory.GetDirectories(Authority, missing))
        {
            Directory.Delete(folder, recursive: true);
        }

        Assert.Equal(Refused, await IssueAsync("acme --force", "second"));
        Assert.Equal("member", await IssueAsync("worker", "worker"));
        Assert.Equal("member", await IssueAsync("worker --force", "renewed"));
        Assert.Equal("agent", await IssueAsync("acme --force", "first"));
    }

    [Fact]
    public async Task NewName_WithForce_IsAMember()
    {
        await RunAsync("init");
        Assert.Equal("member", await IssueAsync("a --force", "a"));

        await RunAsync("revoke", "a");
        Assert.Equal("member", await IssueAsync("b --force", "b"));
    }

    [Theory]
    [InlineData("--client")]
    [InlineData("--operator")]
    [InlineData("--agent")]
    public async Task Member_WithAnotherRole_IsAUsageError(string flag)
    {
        var (code, _, errors) = await _tool.CertsAsync(["issue", "a", "--member", flag]);

        Assert.Equal(2, code);
        Assert.Contains("Use --member without", errors);
    }

    private async Task RunAsync(params string[] arguments)
    {
        var (code, _, errors) = await _tool.CertsAsync(arguments);
        Assert.True(code == 0, errors);
    }

    /// <summary>Returns the role in the new certificate. A refusal must name the flags and leave the folder as it was.</summary>
    private async Task<string> IssueAsync(string arguments, string folder)
    {
        var path = _tool.PathOf($"{folder}/tls.crt");
        var before = Read();
        var (code, _, errors) = await _tool.CertsAsync(["issue", .. arguments.Split(' '), "--output", _tool.PathOf(folder)]);
        if (code != 0)
        {
            Assert.Equal((1, before), (code, Read()));
            Assert.Contains("--member", errors);
            return Refused;
        }

        using var certificate = X509CertificateLoader.LoadCertificateFromFile(path);
        var kind = Regex.Match(Encoding.ASCII.GetString(certificate.RawData), "spiffe://rpcnet/([a-z]+)/").Groups[1].Value;
        return kind == "node" ? "member" : kind;

        string? Read() => File.Exists(path) ? File.ReadAllText(path) : null;
    }
}
