using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>Runs a workload on one worker with default settings. Times are seconds since the workload began.</summary>
internal sealed class Testbed(Deployment deployment)
{
    private readonly ConcurrentDictionary<int, double> _starts = [];
    private long _origin;

    public Deployment Deployment => deployment;

    public TimeProvider Time => deployment.Cluster.Time;

    public double Now => Time.GetElapsedTime(_origin).TotalSeconds;

    public Task DelayAsync(double seconds, CancellationToken token) =>
        Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, Math.Round(seconds * 1000))), Time, token);

    public Task AdvanceToAsync(double time) => deployment.AdvanceAsync(Math.Max(0, time - Now));

    public async Task<Run> RunAsync(Workload workload, bool hasControl)
    {
        var events = new OverloadEvents(() => Now);
        var worker = deployment.Add(Deployment.Role);
        worker.After = builder =>
        {
            builder.Logging.AddProvider(events).AddFilter<OverloadEvents>(null, LogLevel.Debug);
            if (!hasControl)
            {
                builder.Configuration["RpcNet:Server:OverloadControl"] = "false";
            }
        };
        await deployment.StartAsync(deployment.Front);
        await deployment.StartAsync(worker);

        _origin = Time.GetTimestamp();
        var dependency = workload.CreateDependency(this);
        deployment.OnJob = (_, job, token) =>
        {
            _starts.TryAdd(job.Id, Now);
            var request = workload.Requests[job.Id];
            return request.IsCacheHit ? DelayAsync(request.Work, token) : dependency(request, token);
        };

        var client = deployment.Client(TargetKind.Address);
        var calls = deployment.Cluster.RunAsync(() => SendAsync(client, workload.Requests));
        await workload.Disturb(this);
        await deployment.Cluster.AdvanceUntilAsync(calls, TimeSpan.FromMinutes(30));
        return new Run(await calls, [.. events.Entries]);
    }

    private async Task<Run.Result[]> SendAsync(IJobs client, List<Request> requests)
    {
        var calls = new Task<Run.Result>[requests.Count];
        foreach (var (id, request) in requests.Index().OrderBy(static r => r.Item.At))
        {
            await DelayAsync(request.At - Now, CancellationToken.None);
            calls[id] = CallAsync(client, request, id);
        }

        return await Task.WhenAll(calls);
    }

    private async Task<Run.Result> CallAsync(IJobs client, Request request, int id)
    {
        var timeout = TimeSpan.FromSeconds(request.Timeout);
        using var user = new CancellationTokenSource(request.Cancels ? timeout : Timeout.InfiniteTimeSpan, Time);
        RpcStatusCode? failure = null;
        try
        {
            var job = new Job(request.Kind, (int)(request.StreamLength * 1000), id);
            await (request.Cancels ? client : client.WithTimeout(timeout)).RunAsync(job, user.Token);
        }
        catch (RpcFaultException e)
        {
            failure = e.Status;
        }
        catch (OperationCanceledException) when (user.IsCancellationRequested)
        {
            failure = RpcStatusCode.Cancelled;
        }

        return new Run.Result(request, _starts.GetValueOrDefault(id, Now) - request.At, failure);
    }
}
