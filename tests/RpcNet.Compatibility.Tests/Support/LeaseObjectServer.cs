using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Compatibility.Tests.Support;

/// <summary>Stands in for the API server of Kubernetes in CI: it gets, creates and updates Lease objects.</summary>
internal sealed class LeaseObjectServer : IAsyncDisposable
{
    private const string Leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

    private readonly Dictionary<string, JsonObject> _objects = [];
    private readonly WebApplication _application;
    private int _resourceVersion;

    private LeaseObjectServer()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Services.AddRouting();
        _application = builder.Build();
        _application.MapGet(Leases + "/{name}", Read);
        _application.MapPost(Leases, Write);
        _application.MapPut(Leases + "/{name}", Write);
    }

    public string Address => _application.Urls.Single();

    public static async Task<LeaseObjectServer> StartAsync()
    {
        var server = new LeaseObjectServer();
        await server._application.StartAsync();
        return server;
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private static string? GetVersion(JsonObject? lease) => (string?)lease?["metadata"]!["resourceVersion"];

    private static IResult Send(JsonObject lease) => Results.Text(lease.ToJsonString(), "application/json");

    private IResult Read(string name)
    {
        lock (_objects)
        {
            return _objects.TryGetValue(name, out var lease) ? Send(lease) : Results.NotFound();
        }
    }

    /// <summary>A new object has no resourceVersion, and an update has that of the object that it replaces.</summary>
    private IResult Write(JsonObject lease)
    {
        var name = (string)lease["metadata"]!["name"]!;
        lock (_objects)
        {
            if (GetVersion(lease) != GetVersion(_objects.GetValueOrDefault(name)))
            {
                return Results.Conflict();
            }

            _resourceVersion++;
            lease["metadata"]!["resourceVersion"] = $"{_resourceVersion}";
            _objects[name] = lease;
            return Send(lease);
        }
    }
}
