using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Balancing;
using RpcNet.CallBenchmarks.Children;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Systems;
using RpcNet.Cluster;
using RpcNet.Transports.Ngtcp2;

namespace RpcNet.CallBenchmarks.Slots;

/// <summary>The client's process. It calls one worker at its address, and several through a cluster target.</summary>
internal sealed class JobClient(IJobs jobs, SemaphoreSlim semaphore)
{
    public const string Command = "slots-client";

    private static readonly TimeSpan Ramp = TimeSpan.FromSeconds(0.25);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WorkOffLimit = TimeSpan.FromSeconds(10);

    private Workload _held = new(workers: 0);
    private Task[] _heldCalls = [];

    public static async Task<int> RunAsync(int[] ports)
    {
        var seeds = ports.Select(static port => new ServerAddress(port, "")).ToList();
        var builder = LoadHost.CreateMember(new Ngtcp2Transport(), "caller", seeds);
        builder.Services.AddRpcNet().AddCluster();
        builder.Services.AddRpcClient<IJobs>(ports is [var only] ? $"127.0.0.1:{only}" : "cluster:role=worker");
        var host = builder.Build();
        await host.StartAsync();
        var registry = host.Services.GetRequiredService<WorkerRegistry>();
        while (registry.Workers.Count(static w => w.State == RpcEndpointState.Ready) < ports.Length)
        {
            await Task.Delay(20);
        }

        var jobs = host.Services.GetRequiredService<IJobs>().WithTimeout(TimeSpan.FromMinutes(5));
        await jobs.RunAsync(0);
        using var semaphore = new SemaphoreSlim(ports.Length * Jobs.Slots);
        LineProtocol.Send(LineProtocol.Ready, true);
        await JobDeployment.AnswerAsync(new JobClient(jobs, semaphore).Answer);
        return 0;
    }

    private void Answer(string word, string json)
    {
        switch (word)
        {
            case LineProtocol.Run:
                LineProtocol.Send(LineProtocol.End, RunClosedLoop(LineProtocol.Parse<JobOrder>(json)));
                break;
            case LineProtocol.Hold:
                var order = LineProtocol.Parse<JobOrder>(json);
                _held = new Workload(workers: 0);
                _held.StartRecording();
                _heldCalls = [.. Enumerable.Range(0, order.Calls).Select(caller => CallAsync(order, caller, _held))];
                LineProtocol.Send(LineProtocol.Hold, true);
                break;
            case LineProtocol.Release:
                var clock = Stopwatch.StartNew();
                LineProtocol.Send(LineProtocol.Begin, true);
                Task.WaitAll(_heldCalls, WorkOffLimit);
                LineProtocol.Send(LineProtocol.End, ToResult(_held, clock));
                break;
        }
    }

    private JobResult RunClosedLoop(JobOrder order)
    {
        var work = new Workload(order.Calls);
        var callers = Task.WhenAll(Enumerable.Range(0, order.Calls).Select(async caller =>
        {
            while (!work.Stopped)
            {
                await CallAsync(order, caller, work);
            }
        }));
        Thread.Sleep(Ramp);
        var clock = Stopwatch.StartNew();
        work.StartRecording();
        Thread.Sleep(Measured);
        work.StopRecording();
        clock.Stop();
        work.Stop();
        callers.Wait();
        return ToResult(work, clock);
    }

    private async Task CallAsync(JobOrder order, int caller, Workload work)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            await (order.Limit switch
            {
                JobLimit.Slots => jobs.RunInSlotAsync(order.Milliseconds),
                JobLimit.SlotsWithKeys =>
                    jobs.WithMetadata(new() { { JobWorker.CallerHeader, $"{caller}" } })
                        .RunInSlotAsync(order.Milliseconds),
                JobLimit.ClientSemaphore => CallInSemaphoreAsync(order.Milliseconds),
                _ => jobs.RunInSemaphoreAsync(order.Milliseconds),
            });
            work.Completed(started);
        }
        catch (RpcFaultException e)
        {
            work.Failed(e);
        }
    }

    private async Task CallInSemaphoreAsync(int milliseconds)
    {
        await semaphore.WaitAsync();
        try
        {
            await jobs.RunAsync(milliseconds);
        }
        finally
        {
            semaphore.Release();
        }
    }

    private static JobResult ToResult(Workload work, Stopwatch clock) =>
        new(clock.Elapsed.TotalSeconds, work.Calls, work.Errors, work.FirstError);
}
