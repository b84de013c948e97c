using System.Text.Json;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using RpcNet.Descriptions;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Values;

/// <summary>The ways in which JSON reaches <see cref="IValues"/>.</summary>
public sealed class ValueDoors : IAsyncLifetime
{
    private readonly Deployment _deployment;
    private RpcTestHost _host = null!;
    private RpcServerDescription _description = null!;

    public ValueDoors() => _deployment = new()
    {
        Serve = rpc => rpc.AddService<IValues>(Service),
        MapWorker = static app => app.MapRpcService<IValues>(),
        ConfigureFront = static builder => builder.Services.AddRpcClient<IValues>(Deployment.Target),
        MapFront = static app => app.MapRpcService<IValues>(),
    };

    internal Swapper Service { get; } = new();

    /// <summary>Returns the JSON of the result; null if the call has failed.</summary>
    public async Task<string?> CallAsync(string door, string method, string value)
    {
        var arguments = $$"""{"value":{{value}}}""";
        if (door != "tool")
        {
            var site = door == "HTTP" ? _deployment.Worker : _deployment.Front;
            var (status, body) = await ShelfFixture.PostAsync(site, method, arguments, "values.Swap");
            return status < 300 ? body : null;
        }

        try
        {
            var described = _description.Methods.Single(m => m.FullName == $"values.Swap/{method}");
            return (await described.InvokeAsync(_host.Channel, JsonElement.Parse(arguments)).SingleAsync()).GetRawText();
        }
        catch (Exception e) when (e is RpcFaultException or RpcSerializationException or ArgumentException or JsonException)
        {
            return null;
        }
    }

    public async ValueTask InitializeAsync()
    {
        await _deployment.StartAsync();
        _host = _deployment.Own(await RpcTestHost.StartAsync(builder => builder.Services.AddRpcNet().AddService<IValues>(Service)));
        _description = await RpcServerDescription.GetAsync(_host.Channel, "values.");
    }

    public ValueTask DisposeAsync() => _deployment.DisposeAsync();
}
