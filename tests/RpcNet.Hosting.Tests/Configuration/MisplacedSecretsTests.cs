using System.Buffers.Text;
using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Configuration;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Configuration;

/// <summary>Every form of a secret in every setting: the error names the setting, and nothing repeats the secret.</summary>
public sealed class MisplacedSecretsTests
{
    private static readonly string[] Keys = [.. ListKeys(OptionsModel.Root, "RpcNet").Skip(1)];
    private static readonly string[] Refused = [.. Keys.Where(static k => !k.EndsWith(":Password", StringComparison.Ordinal) && !k.Contains(":Tags:", StringComparison.Ordinal))];

    private readonly LogCollector _log = new();

    public static TheoryData<string> Forms => [.. PastedSecret.All.Keys];

    public static TheoryData<string> FormsOfTier => TestRun.IsNightly ? Forms : ["PEM", "Base64, PFX", "URL"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Logged => string.Join('\n', _log.Entries.Select(static e => e.Text).Concat(_log.Exceptions));

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Forms))]
    public async Task Secret_InAllSettings_IsRefusedAtTheStart(string form)
    {
        var secret = PastedSecret.All[form];
        var output = await FailAsync(builder => Array.ForEach(Keys, key => builder.Configuration[key] = secret.Text));
        secret.AssertAbsent(output);
        Assert.InRange(Refused.Length, 80, 1000);
        Assert.All(Refused, key => Assert.Contains($"{key} = '", output, StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(FormsOfTier))]
    public async Task Secret_InEachSettingAlone_IsRefusedAtTheStart(string form)
    {
        var secret = PastedSecret.All[form];
        foreach (var key in TestRun.IsNightly ? Refused : ["RpcNet:Certificates:Directory"])
        {
            _log.Clear();
            var output = await FailAsync(builder => builder.Configuration[key] = secret.Text);
            secret.AssertAbsent(output);
            Assert.Contains($"{key} = '", output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [MemberData(nameof(FormsOfTier))]
    public async Task Secret_OnReload_IsNotLogged(string form)
    {
        var secret = PastedSecret.All[form];
        await using var host = await RpcTestHost.StartAsync(Register, cancellationToken: Token);
        var configuration = (IConfigurationRoot)host.Services.GetRequiredService<IConfiguration>();
        configuration["RpcNet:Cluster:Tags:pasted"] = secret.Text;
        configuration.Reload();
        await Eventually.True(() => _log.Has(2023) || _log.Has(2024), "the tag is published, or refused for its size");

        Array.ForEach(Keys, key => configuration[key] = secret.Text);
        configuration.Reload();
        await Eventually.True(() => Logged is var log && Refused.All(key => log.Contains($"{key} = '", StringComparison.Ordinal)), "each setting is refused");
        secret.AssertAbsent(Logged);
    }

    [Fact]
    public async Task Secret_SetInCode_IsRefusedWithAdvice()
    {
        var secret = PastedSecret.All["PEM"];
        var output = await FailAsync(builder => builder.Services.Configure<RpcNetOptions>(o => o.Certificates.KeyPath = secret.Text));
        secret.AssertAbsent(output);
        Assert.Contains("KeyPath = '[hidden]': the value looks like a key or certificate in PEM format. This setting takes the path", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(32)]
    [InlineData(48)]
    [InlineData(64)]
    public async Task RandomKey_AsAPath_IsHidden(int length)
    {
        var key = Convert.ToBase64String(SHA512.HashData([1])[..length]);
        var output = await FailAsync(builder => builder.Configuration["RpcNet:Certificates:Path"] = key);
        new PastedSecret(key, key).AssertAbsent(output);
        Assert.Contains("RpcNet:Certificates:Path = '[hidden]'", output, StringComparison.Ordinal);
    }

    [Theory]
    [Tier(Tier.CI)]
    [InlineData("Xy3kQ9zLw2Rv/8mTn5Hb1JcF7dAe/0sGu4PiV6oKqWE=")]
    [InlineData("Xy3kQ9zLw2Rv+8mTn5Hb1JcF7dAe00sGu4PiV6oKqWE=")]
    public async Task RandomKey_InEachSettingAlone_IsNotInTheError(string secret)
    {
        List<string> leaks = [];
        foreach (var key in Refused)
        {
            _log.Clear();
            var output = await FailAsync(builder => builder.Configuration[key] = secret);
            if (output.Contains("mTn5Hb1JcF7dAe", StringComparison.OrdinalIgnoreCase) || output.Contains("kQ9zLw2Rv", StringComparison.OrdinalIgnoreCase))
            {
                leaks.Add($"{key}: {output}");
            }
        }

        Assert.True(leaks.Count == 0, string.Join('\n', leaks));
    }

    [Theory]
    [InlineData(32)]
    [InlineData(48)]
    [InlineData(64)]
    public void RandomKeys_InEverySpelling_AreNearlyAlwaysHidden(int length)
    {
        var keys = Enumerable.Range(0, 500).Select(i => SHA512.HashData(BitConverter.GetBytes(i))[..length]).ToList();
        Assert.All<Func<byte[], string>>([Convert.ToBase64String, static k => Convert.ToBase64String(k).TrimEnd('='), static k => Base64Url.EncodeToString(k)], encode =>
            Assert.InRange(keys.Select(encode).Count(static key => Explain(key).Contains(key[8..24], StringComparison.Ordinal)), 0, 10));
    }

    [Theory]
    [InlineData("Server=db;Password=\"ab;Zq8vLm2xPw7\"")]
    [InlineData("Server=db;Password=ab Zq8vLm2xPw7;")]
    [InlineData("Server=db;Pwd=ab'Zq8vLm2xPw7;User=a")]
    [InlineData("Server=db;Password=Zq8vLm2xPw7")]
    public void Password_InAConnectionString_IsHidden(string text)
    {
        Assert.DoesNotContain("Zq8v", Explain(text), StringComparison.Ordinal);
        Assert.Contains("': there is no file /srv/orders/Server=db", Explain(text), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("certs/missing.pem")]
    [InlineData("/srv/Contoso-Orders-Service-Production-WestEurope-Blue_2026/tls.key")]
    [InlineData("/Users/Alice/Projects/MyCompany/OrdersService2/MIGRATIONS/Certificates/Production/WestEurope/Server")]
    [InlineData("/var/lib/kubelet/pods/9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08/volumes/secret/tls.key")]
    [InlineData("https://vault.example:8200/keys/alice@company.example")]
    public async Task Path_ThatIsOnlyWrong_IsShown(string path) => Assert.Contains(
        $"Path = '{path}'", await FailAsync(builder => builder.Configuration["RpcNet:Certificates:Path"] = path), StringComparison.Ordinal);

    [Fact]
    public async Task Password_Wrong_IsNotShown()
    {
        using var folder = new TempFolder();
        PemFiles.WriteCertificate(folder.File("a.crt"), PemFiles.Both);
        PemFiles.WriteKey(folder.File("a.key"), PemFiles.Both, "right");
        var output = await FailAsync(builder => builder.Services.Configure<RpcNetOptions>(
            o => (o.Certificates.Path, o.Certificates.KeyPath, o.Certificates.Password) = (folder.File("a.crt"), folder.File("a.key"), "hunter22")));
        Assert.Contains("Certificates:Password", output, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter22", output, StringComparison.Ordinal);
    }

    [Fact]
    public void InnerException_IsKeptUnlessItHasASecret()
    {
        Assert.NotNull(new RpcNetStartupException("a", new IOException("b")).InnerException);
        Assert.Null(new RpcNetStartupException("a", new IOException("b", new IOException(PastedSecret.All["PEM"].Text))).InnerException);
    }

    private static string Explain(string path) => new RpcNetStartupException($"KeyPath = '{path}': there is no file /srv/orders/{path}").Message;

    private static IEnumerable<string> ListKeys(OptionsModel model, string key) => (model.Kind switch
    {
        OptionsKind.Map => ListKeys(model.Element!, $"{key}:{nameof(IGreeter)}"),
        OptionsKind.List => ListKeys(model.Element!, $"{key}:0"),
        _ => model.Children.SelectMany(c => ListKeys(c, $"{key}:{c.Name}")),
    }).Prepend(key);

    private void Register(HostApplicationBuilder builder)
    {
        builder.Configuration.AddInMemoryCollection([new($"RpcNet:Clients:{nameof(IGreeter)}:Target", "cluster:role=worker")]);
        builder.Logging.AddProvider(_log).SetMinimumLevel(LogLevel.Trace);
        builder.Services.AddRpcNet().AddCluster();
        builder.Services.AddRpcClient<IGreeter>();
    }

    /// <summary>Returns the error, its causes and the log.</summary>
    private async Task<string> FailAsync(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        Register(builder);
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        configure(builder);
        using var host = builder.Build();
        var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => host.StartAsync(Token));
        return $"{e} {string.Join(' ', e.Problems)} {e.InnerException} {Logged}";
    }
}
