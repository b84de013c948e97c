using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using ExistingApp;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting;

namespace RpcNet.Testing.Tests.Hosting;

/// <summary>A host that a tool starts only to inspect it needs no deployment, and takes no part in one.</summary>
[Tier(Tier.CI)]
public sealed class InspectedHostTests : IDisposable
{
    private static readonly TimeSpan BuildLimit = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly Dictionary<string, string> _variables = [];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("Production", "")]
    [InlineData("Production", "${POD_IP}")]
    [InlineData("Development", "taken")]
    [TierData(Tier.Nightly, "Production", "0.0.0.0:16000")]
    public async Task Build_GeneratesOpenApi_WithoutAPortAClusterOrALeaseStore(string environment, string address)
    {
        using var taken = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        _variables["DOTNET_ENVIRONMENT"] = environment;
        _variables["HasJob"] = "true";
        _variables["RpcNet__Certificates__Cluster__TargetHost"] = "shop.test";
        foreach (var key in new[] { "Listen__Address", "Cluster__Seeds__0", "Cluster__AdvertiseAddress", "Clients__ICatalog__Target" })
        {
            _variables[$"RpcNet__{key}"] = address.Replace("taken", $"{taken.Client.LocalEndPoint}");
        }

        var document = await GenerateAsync();

        Assert.Contains("/api/basket/", document);
        Assert.Contains("/api/catalog/", document);
        Assert.Equal(0, taken.Available);
    }

    [Fact]
    public async Task Build_FetchesItsCertificates_AndCallsItselfAndAServerWithTheSamePort()
    {
        var catalog = new Catalog();
        using var server = await StartAsync(catalog);
        var port = server.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!.Port;
        _variables["DOTNET_ENVIRONMENT"] = "Development";
        _variables["Vault"] = Path.Combine(_folder, "vault");
        _variables["RpcNet__Certificates__Path"] = Path.Combine(_folder, "fetched", "dev-cert.pem");
        _variables["RpcNet__Certificates__KeyPath"] = Path.Combine(_folder, "fetched", "dev-key.pem");
        _variables["RpcNet__Certificates__TrustedCaPath"] = Path.Combine(_folder, "fetched", "dev-ca.pem");
        _variables["RpcNet__Transport__AllowTls12"] = $"{Needs.Tls12}";
        _variables["RpcNet__Listen__Address"] = $"127.0.0.2:{port}";
        _variables["RpcNet__Clients__ICatalog__Target"] = $"127.0.0.1:{port}";

        await GenerateAsync();

        Assert.True(catalog.WasCalled);
        await server.StopAsync();
    }

    [Fact]
    public async Task Build_ThatUsesRpcClientBeforeItsHost_CallsTheServer()
    {
        var catalog = new Catalog();
        using var server = await StartAsync(catalog);
        _variables["SettingsServer"] = $"{server.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}";
        _variables["RpcNet__Certificates__TrustedCaPath"] = Path.Combine(_folder, "vault", "dev-ca.pem");
        _variables["RpcNet__Transport__AllowTls12"] = $"{Needs.Tls12}";

        Assert.Contains("/api/basket/", await GenerateAsync());

        Assert.True(catalog.WasCalled);
        await server.StopAsync();
    }

    [Fact]
    public async Task Build_WithTheSwitch_CallsAnotherMember()
    {
        var catalog = new Catalog();
        using var server = await StartAsync(catalog);
        _variables["DOTNET_ENVIRONMENT"] = "Development";
        _variables["NeedsMembers"] = "true";
        _variables["StartsInTools"] = "true";
        _variables["RpcNet__Certificates__DevelopmentDirectory"] = Path.Combine(_folder, "vault");
        _variables["RpcNet__Transport__AllowTls12"] = $"{Needs.Tls12}";
        _variables["RpcNet__Listen__Address"] = "127.0.0.1:0";
        _variables["RpcNet__Cluster__Seeds__0"] = $"{server.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}";
        _variables["RpcNet__Clients__ICatalog__Target"] = "cluster:role=catalog";

        await GenerateAsync();

        Assert.True(catalog.WasCalled);
        await server.StopAsync();
    }

    [Fact]
    public async Task Build_ThatCallsAnotherMember_NamesTheSwitchInItsError()
    {
        _variables["NeedsMembers"] = "true";
        _variables["RpcNet__Clients__ICatalog__Target"] = "cluster:role=catalog";

        var result = await Shell.TryAsync(PrepareBuild(), BuildLimit);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Matches("error : .*cluster:role=catalog.*RpcNet.StartInTools", result.Output);
    }

    private async Task<IHost> StartAsync(Catalog catalog)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = "Development", ContentRootPath = _folder });
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Configuration["RpcNet:Certificates:DevelopmentDirectory"] = "vault";
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        builder.Services.AddRpcNet().AddService<ICatalog>(catalog).AddCluster(static o => o.Tags["role"] = "catalog");
        var server = builder.Build();
        await server.StartAsync();
        return server;
    }

    private async Task<string> GenerateAsync()
    {
        await Shell.RunAsync(PrepareBuild(), BuildLimit);
        return await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(_folder)));
    }

    private ProcessStartInfo PrepareBuild()
    {
        var project = Path.Combine(Repository.Root, Repository.Assets, "RpcNet.Existing.App");

        // Without its list of documents, the step isn't up to date.
        File.Delete(Path.Combine(project, "obj", "RpcNet.Existing.App.OpenApiFiles.cache"));
        var build = new ProcessStartInfo(
            "dotnet",
            [
                "msbuild", project, "-t:GenerateOpenApiDocuments", "-nodeReuse:false",
                $"-p:Configuration={Repository.Configuration}", $"-p:OpenApiDocumentsDirectory={_folder}",
            ]);
        foreach (var (name, value) in _variables)
        {
            build.Environment[name] = value;
        }

        return build;
    }

    private sealed class Catalog : ICatalog
    {
        public bool WasCalled { get; private set; }

        public ValueTask<string> GetNameAsync(CancellationToken cancellationToken)
        {
            WasCalled = true;
            return new("tea");
        }
    }
}
