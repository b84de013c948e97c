using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Tests.Support;

namespace RpcNet.Hosting.Tests.Lifecycle;

public sealed class FetchedCertificatesTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Certificates_MissingAtFirst_AreLoadedIfAServiceFetchesThem(bool fetches)
    {
        using var folder = new TempFolder();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = "Production", ContentRootPath = folder.Path });
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        builder.Configuration["RpcNet:Listen:Address"] = "127.0.0.1:0";
        builder.Configuration["RpcNet:Certificates:Path"] = fetches ? "cert.pem" : "other.pem";
        builder.Configuration["RpcNet:Certificates:KeyPath"] = "key.pem";
        builder.Configuration["RpcNet:Authorization:AllowAnonymous"] = "true";
        builder.Services.AddHostedService(_ => new HookedService(async (phase, _) =>
        {
            if (phase == Phase.Starting)
            {
                PemFiles.WriteCertificate(folder.File("cert.pem"), PemFiles.Both);
                PemFiles.WriteKey(folder.File("key.pem"), PemFiles.Both);
            }
        }));
        builder.Services.AddScoped<CallScope>().AddRpcNet().AddService<IGreeter, Greeter>();
        using var host = builder.Build();

        if (fetches)
        {
            await host.StartAsync();
            Assert.NotNull(host.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint);
            await host.StopAsync();
        }
        else
        {
            Assert.Contains("other.pem", (await Assert.ThrowsAsync<RpcNetStartupException>(() => host.StartAsync())).Message, StringComparison.Ordinal);
        }
    }
}
