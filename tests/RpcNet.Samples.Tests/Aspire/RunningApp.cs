extern alias AppHost;

using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace RpcNet.Samples.Tests.Aspire;

/// <summary>An app host that runs with Aspire's orchestrator and real processes.</summary>
internal sealed class RunningApp : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    private readonly DistributedApplication _app;

    private RunningApp(DistributedApplication app) => _app = app;

    private ResourceNotificationService Notifications => _app.Services.GetRequiredService<ResourceNotificationService>();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private static async Task<RunningApp> StartAsync(IDistributedApplicationTestingBuilder builder)
    {
        SkipWithoutOrchestrator();
        var app = await builder.BuildAsync(Cancelled);
        var running = new RunningApp(app);
        try
        {
            await app.StartAsync(Cancelled).WaitAsync(Limit, Cancelled);
            return running;
        }
        catch
        {
            await running.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the sample.</summary>
    public static async Task<RunningApp> StartTutorialAsync(Action<IDistributedApplicationBuilder>? change = null)
    {
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<AppHost::Projects.ClusterTutorial_AppHost>(Cancelled);
        change?.Invoke(builder);
        return await StartAsync(builder);
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    /// <summary>Runs a command of the dashboard.</summary>
    /// <param name="resource">The resource's name, or a replica's.</param>
    /// <param name="command">The command.</param>
    public async Task<string?> RunAsync(string resource, string command)
    {
        var result = await _app.ResourceCommands.ExecuteCommandAsync(resource, command, Cancelled).WaitAsync(Limit, Cancelled);
        Assert.True(result.Success, $"{command} {resource}: {result.Message}");
        return result.Message;
    }

    /// <summary>Waits until a resource, or each of its replicas, looks as it should.</summary>
    public async Task<ResourceEvent> WaitAsync(string resource, Func<CustomResourceSnapshot, bool> condition)
    {
        CustomResourceSnapshot? last = null;
        try
        {
            return await Notifications.WaitForResourceAsync(resource, e => condition(last = e.Snapshot), Cancelled).WaitAsync(Limit, Cancelled);
        }
        catch (TimeoutException)
        {
            var reports = string.Join("; ", last?.HealthReports.Select(static r => $"{r.Name} {r.Status} {r.Description} {r.ExceptionText}") ?? []);
            throw new TimeoutException($"{resource} is {last?.State?.Text} and {last?.HealthStatus}: {reports}");
        }
    }

    public Task<ResourceEvent> WaitUntilHealthyAsync(string resource) => WaitAsync(resource, static s => s.HealthStatus == HealthStatus.Healthy);

    /// <summary>Returns what a resource prints, from its start.</summary>
    public async IAsyncEnumerable<string> ReadLogAsync(string resource)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancelled);
        limit.CancelAfter(Limit);
        var model = _app.Services.GetRequiredService<DistributedApplicationModel>().Resources.Single(r => r.Name == resource);
        await foreach (var lines in _app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(model).WithCancellation(limit.Token))
        {
            foreach (var line in lines)
            {
                yield return line.Content;
            }
        }
    }

    private static void SkipWithoutOrchestrator()
    {
        var path = typeof(AppHost::Projects.ClusterTutorial_AppHost).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().FirstOrDefault(static a => a.Key == "dcpclipath")?.Value
            ?? AppHostMetadata("dcpclipath");
        Assert.SkipUnless(File.Exists(path), "Aspire's orchestrator isn't on this machine: its package has no files for this system.");
        var (code, output) = Shell.TryAsync(path!, ["version"]).GetAwaiter().GetResult();
        Assert.SkipUnless(code == 0, $"Aspire's orchestrator doesn't run here: {output}");
    }

    private static string? AppHostMetadata(string key) =>
        Assembly.Load("ClusterTutorial.AppHost").GetCustomAttributes<AssemblyMetadataAttribute>().FirstOrDefault(a => a.Key == key)?.Value;
}
