using Microsoft.AspNetCore.Authorization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RpcNet.Client;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Testing;
using RpcNet.Transports;

namespace RpcNet.AspNetCore.Tests.Tokens;

/// <summary>A signing key in a Kubernetes Secret that has no other setting.</summary>
public sealed class MountedKeysTests : IDisposable
{
    private const string Setting = $"{TokenServers.Section}SigningKeys:0:Value";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());

    public static MatrixTheoryData<bool, bool> Setups => new([false, true], [false, true]);

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Setups))]
    public async Task Key_Swapped_ReplacesTheOldOneOnAnOpenConnection(bool isKeyPerFile, bool hasWebScheme)
    {
        var mount = new ConfigMapMount(_folder.FullName, isKeyPerFile ? Setting.Replace(":", "__", StringComparison.Ordinal) : "keys.json");
        Swap(1);
        await using var host = await RpcTestHost.StartAsync(
            builder =>
            {
                builder.Configuration[$"{TokenServers.Section}ValidIssuer"] = "tests";
                builder.Configuration[$"{TokenServers.Section}ValidAudience"] = "orders";
                builder.Configuration[$"{TokenServers.Section}SigningKeys:0:Issuer"] = "tests";
                _ = isKeyPerFile
                    ? builder.Configuration.AddKeyPerFile(mount.Folder, optional: false, reloadOnChange: true)
                    : builder.Configuration.AddJsonFile(mount.FilePath, optional: false, reloadOnChange: true);
                if (hasWebScheme)
                {
                    builder.Services.AddAuthentication().AddJwtBearer();
                }

                builder.Services.AddRpcNet().AddJwtBearer()
                    .MapUnary<string, string>("t/Who", [Authorize(AuthenticationSchemes = "Bearer")] static (_, _, _) => new(""));
            },
            new RpcTestHostOptions { Time = _time },
            TestContext.Current.CancellationToken);
        await using var channel = new RpcChannel(
            host.Network.CreateTransport("caller"),
            new RpcChannelOptions
            {
                Target = host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!,
                Tls = new TlsClientOptions { TargetHost = "localhost", ValidateServer = TestCertificates.Shared.Trust },
            },
            null,
            _time);
        var (old, next) = (Sign(1), Sign(2));
        Assert.Equal(("200", "401"), (await CallAsync(old), await CallAsync(next)));

        var configuration = host.Services.GetRequiredService<IConfiguration>();
        Swap(2);
        await Eventually.True(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(250));
            return configuration[Setting] == Convert.ToBase64String(Key(2));
        });

        // A provider has its values just before it announces them.
        while (await CallAsync(next) != "200")
        {
            TestContext.Current.CancellationToken.ThrowIfCancellationRequested();
        }

        Assert.Equal("401", await CallAsync(old));

        Task<string> CallAsync(string token) => TokenServers.CallAsync(channel, "Who", token);

        void Swap(byte version)
        {
            var key = Convert.ToBase64String(Key(version));
            mount.Swap(isKeyPerFile ? key : $$"""{ "{{Setting}}": "{{key}}" }""");
        }
    }

    private static byte[] Key(byte version) => [.. Enumerable.Repeat(version, 32)];

    private static string Sign(byte version) => "Bearer " + new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Issuer = "tests",
        Audience = "orders",
        SigningCredentials = new SigningCredentials(new SymmetricSecurityKey(Key(version)), SecurityAlgorithms.HmacSha256),
    });
}
