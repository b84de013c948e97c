using System.Security.Cryptography;
using FileTransfer;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

var folder = Directory.CreateTempSubdirectory("rpcnet-files-").FullName;
var original = Path.Combine(folder, "original.bin");
var copy = Path.Combine(folder, "copy.bin");
await File.WriteAllBytesAsync(original, RandomNumberGenerator.GetBytes(50 * 1024 * 1024));

// The client finds the servers under Services:files in appsettings.json.
var builder = Host.CreateApplicationBuilder(args);
builder.Services.AddRpcServiceDiscovery();
builder.Services.AddRpcClient<IFiles>("service:files");
using var client = builder.Build();
await client.StartAsync();
var files = client.Services.GetRequiredService<IFiles>();

// Two servers have the same folder. They share the client's process here, so that one command shows everything.
var sender = "";
var servers = new Dictionary<string, IHost>();
foreach (var address in builder.Configuration.GetSection("Services:files:rpc").Get<string[]>()!)
{
    servers[address] = await StartServerAsync(address);
}

Console.WriteLine("Uploading 50 MiB.");
await using (var content = File.OpenRead(original))
{
    await files.UploadAsync("video.bin", content);
}

Console.WriteLine("Downloading 50 MiB. The client stops at 30 %.");
await foreach (var percent in files.DownloadAsync("video.bin", copy))
{
    Print(percent, sender);
    if (percent == 30)
    {
        break;
    }
}

Console.WriteLine("Downloading the rest. The server that sends it stops at 60 %.");
await foreach (var percent in files.DownloadAsync("video.bin", copy))
{
    Print(percent, sender);
    if (percent == 60)
    {
        servers[sender].Dispose();
    }
}

var same = File.ReadAllBytes(original).AsSpan().SequenceEqual(File.ReadAllBytes(copy));
Console.WriteLine(same ? "The copy is the same as the original." : "The copy differs from the original.");

await client.StopAsync();
foreach (var server in servers.Values)
{
    server.Dispose();
}

Directory.Delete(folder, recursive: true);
return same ? 0 : 1;

async Task<IHost> StartServerAsync(string address)
{
    var builder = Host.CreateApplicationBuilder(args);
    builder.Configuration["RpcNet:Listen:Address"] = address;
    builder.Services.AddRpcNet(builder.Configuration.GetSection("RpcNet")).AddService<IFiles>(new FileService(folder, onDownload: () => sender = address));
    var host = builder.Build();
    await host.StartAsync();
    return host;
}

static void Print(long percent, string server)
{
    if (percent % 10 == 0)
    {
        Console.WriteLine($"  {percent,3} % from {server}");
    }
}
