using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Configuration;

/// <summary>A random key in place of a path stays hidden, whatever the system makes of its slashes.</summary>
public sealed class PastedKeyTests : IDisposable
{
    private static readonly string[] Keys =
    [
        "Xy3kQ9zLw2Rv/8mTn5Hb1JcF7dAe/0sGu4PiV6oKqWE=",
        "Xy3kQ9zLw2Rv//mTn5Hb1JcF7dAe//sGu4PiV6oKqWE=",
        "/y3kQ9zLw2Rv//mTn5Hb1JcF7dAe+0sGu4PiV6oKqWE=",
        "Xy3kQ9zLw2Rv//mTn5Hb1JcF7dAe/0sGu4PiV6oKqWE",
        "Xy3kQ9zLw2Rv_8mTn5Hb1JcF7dAe-0sGu4PiV6oKqWE",
        "../Xy3kQ9zLw2Rv//mTn5Hb1JcF7dAe/0sGu4PiV6oKqWE=",
    ];

    private static readonly string[] Settings =
        ["Path", "KeyPath", "TrustedCaPath", "RevocationListPath", "Directory", "Cluster:TrustedCaPath", "Names:other:Path"];

    private readonly TempFolder _folder = new();
    private readonly LogCollector _log = new();

    public static TheoryData<string> Names => [.. Settings];

    public void Dispose()
    {
        _folder.Dispose();
        _log.Dispose();
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Key_AsAPath_IsNotInTheError(string setting)
    {
        PemFiles.WriteCertificate(_folder.File("a.crt"), PemFiles.Both);
        PemFiles.WriteKey(_folder.File("a.key"), PemFiles.Both);
        foreach (var key in Keys)
        {
            var builder = CreateBuilder(Environments.Production);
            if (setting != "Directory")
            {
                builder.Configuration["RpcNet:Certificates:Path"] = "a.crt";
                builder.Configuration["RpcNet:Certificates:KeyPath"] = "a.key";
            }

            builder.Configuration[$"RpcNet:Certificates:{setting}"] = key;
            using var host = builder.Build();

            var e = await Assert.ThrowsAsync<RpcNetStartupException>(() => host.StartAsync(TestContext.Current.CancellationToken));

            Assert.Contains("there is no file", e.Message, StringComparison.Ordinal);
            AssertAbsent($"{e} {e.InnerException}");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Key_AsTheDevelopmentDirectory_IsNotLogged(bool isWritable)
    {
        if (!isWritable)
        {
            await File.WriteAllTextAsync(_folder.File("my-certs"), "", TestContext.Current.CancellationToken);
        }

        var builder = CreateBuilder(Environments.Development);
        builder.Configuration["RpcNet:Certificates:DevelopmentDirectory"] = $"my-certs/{Keys[3]}";
        using var host = builder.Build();

        var e = await Record.ExceptionAsync(() => host.StartAsync(TestContext.Current.CancellationToken));
        await host.StopAsync(TestContext.Current.CancellationToken);

        Assert.Equal((isWritable, isWritable), (e is null, _log.Has(2010)));
        AssertAbsent($"{e} {e?.InnerException}");
    }

    private HostApplicationBuilder CreateBuilder(string environment)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = environment, ContentRootPath = _folder.File("") });
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Logging.AddProvider(_log).SetMinimumLevel(LogLevel.Trace);
        builder.Services.AddRpcNet();
        return builder;
    }

    private void AssertAbsent(string error)
    {
        var output = string.Join('\n', _log.Entries.Select(static e => e.Text).Concat(_log.Exceptions).Append(error));
        Assert.DoesNotMatch("(?i)kQ9zLw2Rv|mTn5Hb1JcF7dAe|sGu4PiV6oKqWE", output);
    }
}
