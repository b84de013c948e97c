using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace RpcNet.Testing.Tests.Hosting;

/// <summary>A host that a tool starts only to inspect it needs no deployment, and takes no part in one.</summary>
[Tier(Tier.System)]
public sealed class InspectedHostTests
{
    [Theory]
    [InlineData("Production", "")]
    [InlineData("Production", "${POD_IP}")]
    [InlineData("Development", "taken")]
    public async Task Build_GeneratesOpenApi_WithoutAPortOrACluster(string environment, string address)
    {
        using var taken = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        address = address.Replace("taken", $"{taken.Client.LocalEndPoint}");
        var folder = Directory.CreateTempSubdirectory().FullName;
        var project = Path.Combine(Repository.Root, Repository.Assets, "RpcNet.Existing.App");

        // Without its list of documents, the step isn't up to date.
        File.Delete(Path.Combine(project, "obj", "RpcNet.Existing.App.OpenApiFiles.cache"));
        var build = new ProcessStartInfo(
            "dotnet",
            [
                "msbuild", project, "-t:GenerateOpenApiDocuments", "-nodeReuse:false",
                $"-p:Configuration={Repository.Configuration}", $"-p:OpenApiDocumentsDirectory={folder}",
            ]);
        build.Environment["DOTNET_ENVIRONMENT"] = environment;
        foreach (var key in new[] { "Listen__Address", "Cluster__Seeds__0", "Cluster__AdvertiseAddress", "Clients__ICatalog__Target" })
        {
            build.Environment[$"RpcNet__{key}"] = address;
        }

        await Shell.RunAsync(build, TimeSpan.FromMinutes(2));

        var document = await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(folder)));
        Directory.Delete(folder, recursive: true);
        Assert.Contains("/api/basket/", document);
        Assert.Contains("/api/catalog/", document);
        Assert.Equal(0, taken.Available);
    }
}
