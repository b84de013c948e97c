using System.Collections.Concurrent;
using RpcNet.Server;

namespace RpcNet.Habits.Topics;

/// <summary>Calls that wait for a slot of a limited method.</summary>
internal static class Waiting
{
    /// <summary>Much shorter jobs would wait at the server, unlike the long jobs that these stand for.</summary>
    private static readonly TimeSpan LongJob = TimeSpan.FromMilliseconds(200);

    [Habit("ann, bob, cy")]
    public static Task<string> AcceptedJobsKeepTheirUsers(RpcNetStage stage) =>
        AcceptJobsAsync(stage, inCluster: false, AddTokenOfVisitor);

    [Habit("ann, bob, cy")]
    public static Task<string> AcceptedJobsKeepTheirUsersInCluster(RpcNetStage stage) =>
        AcceptJobsAsync(stage, inCluster: true, AddTokenOfVisitor);

    [Habit("ann, bob, cy")]
    public static Task<string> AcceptedJobsKeepUsersOfHttpContext(RpcNetStage stage) =>
        AcceptJobsAsync(stage, inCluster: false, client => client.AddBearerToken(async (scope, _) =>
            scope.GetRequiredService<IHttpContextAccessor>().HttpContext?.User.Identity?.Name ?? "site"));

    [Habit("20 done")]
    public static Task<string> SignedJobsOutwaitTheirSignatures(RpcNetStage stage) =>
        SignJobsAsync(stage, inCluster: false);

    [Habit("20 done")]
    public static Task<string> SignedJobsOutwaitTheirSignaturesInCluster(RpcNetStage stage) =>
        SignJobsAsync(stage, inCluster: true);

    /// <summary>A server's filter sees a call only when the call has its slot.</summary>
    [Habit("20 done")]
    public static async Task<string> RenewedTokensPassFiltersOfWorkers(RpcNetStage stage)
    {
        var now = 0;
        var running = new ConcurrentQueue<Gate>();
        var seed = await stage.StartWorkerAsync(Register);
        ServerHost[] workers = [seed, await stage.StartWorkerAsync(Register, seed)];
        var host = await stage.StartAsync(services =>
        {
            RpcNetStage.Join(services, seed);
            services.AddRpcClient<IJobs>(RpcNetStage.Workers).AddBearerToken(async (_, _) => $"{now + 30}");
        });
        var calls = StartTwentyJobs(host);
        while (calls.Count(call => !call.IsCompleted) is > 0 and var unfinished)
        {
            // The clock moves only while no call can get a slot, so no signature expires on its way.
            var busySlots = running.Count;
            await Task.Delay(LongJob);

            // On a busy machine, these jobs last only a few round trips, so a worker takes the next one ahead of its slot.
            var callsAtWorkers = workers.Sum(w => w.Host.Services.GetRequiredService<RpcServer>().CallsInFlight);
            if (busySlots == Math.Min(2, unfinished) && callsAtWorkers == busySlots)
            {
                now += 40;
                var ending = running.ToList();
                running.Clear();
                ending.ForEach(job => job.Open());
            }
        }

        return await calls.TallyAsync();

        void Register(IRpcNetBuilder rpc) => Jobs.AddTo(rpc.AddFilter(CheckAsync), _ =>
        {
            var job = new Gate();
            running.Enqueue(job);
            return job.PassAsync();
        });

        ValueTask CheckAsync(RpcCallContext call, RpcFilterDelegate next)
        {
            if (now >= int.Parse(call.RequestMetadata["authorization"]!["Bearer ".Length..]))
            {
                throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The signature has expired.");
            }

            return next(call);
        }
    }

    [Habit("3000 done")]
    public static async Task<string> BurstOfJobsWaits(RpcNetStage stage)
    {
        var server = await stage.ServeAsync(
            rpc => Jobs.AddTo(rpc, async _ =>
            {
                await Task.Delay(40);
                return "done";
            }),
            "RpcNet:Server:ConcurrencyLimits:habits.v1.Jobs/Run:MaxCalls=64");
        var jobs = await stage.ConnectAsync<IJobs>(server.Address);
        return await Enumerable.Range(0, 3000).Select(job => jobs.RunAsync($"{job}")).TallyAsync();
    }

    [Habit("failed; ran: ann, ann")]
    public static async Task<string> RevocationEndsWaitingJob(RpcNetStage stage)
    {
        var folder = stage.CreateFolder();
        using var authority = ClusterAuthority.Create($"{folder}/authority");
        authority.IssueMember($"{folder}/server", "server").Dispose();
        authority.IssueClient($"{folder}/ann", "ann").Dispose();
        authority.IssueClient($"{folder}/bob", "bob").Dispose();
        string[] SettingsOf(string name) => [$"RpcNet:Certificates:Directory={folder}/{name}"];

        var authenticator = new JobAuthenticator(jobs: 1);
        var gate = new Gate();
        var ran = new ConcurrentQueue<object?>();
        var server = await stage.ServeAsync(
            rpc => Jobs.AddTo(rpc, call =>
            {
                ran.Enqueue(call.Request);
                return gate.PassAsync();
            }).Services.AddSingleton<IRpcAuthenticator>(authenticator),
            SettingsOf("server"));
        var ann = await stage.ConnectAsync<IJobs>(server.Address, SettingsOf("ann"));
        var bob = await stage.ConnectAsync<IJobs>(server.Address, SettingsOf("bob"));
        var running = ann.RunAsync("ann");
        await gate.Reached;
        var waiting = JobAuthenticator.Label(bob, "bob").RunAsync("bob");
        await authenticator.AllArrived.Task;

        authority.Revoke("bob");
        File.Copy($"{folder}/authority/ca.crl", $"{folder}/server/ca.crl", overwrite: true);
        await waiting.OutcomeAsync();
        gate.Open();
        await Task.WhenAll(running, ann.RunAsync("ann"));
        return $"{(waiting.IsFaulted ? "failed" : "completed")}; ran: {string.Join(", ", ran)}";
    }

    /// <summary>An endpoint starts a job and answers 202. The job gets its slot after the request has ended.</summary>
    private static async Task<string> AcceptJobsAsync(RpcNetStage stage, bool inCluster, Action<IRpcClientBuilder> sign)
    {
        var authenticator = new JobAuthenticator(jobs: 3);
        var gate = new Gate();
        var addClient = await ServeAsync(stage, inCluster, authenticator, async call =>
        {
            await gate.PassAsync();
            await Task.Delay(LongJob);
            return call.User?.Identity?.Name ?? "none";
        });
        var started = new List<Task<string>>();
        var site = await stage.StartSiteAsync(
            services => sign(addClient(services)),
            (string user, IJobs jobs) =>
            {
                started.Add(JobAuthenticator.Label(jobs, user).RunAsync(user).OutcomeAsync());
                return Results.Accepted();
            });
        await site.VisitAsync("ann", "bob", "cy");
        await Task.WhenAny([authenticator.AllArrived.Task, .. started]);
        gate.Open();
        return string.Join(", ", await Task.WhenAll(started));
    }

    private static void AddTokenOfVisitor(IRpcClientBuilder client) =>
        client.AddBearerToken(async (scope, _) => scope.GetRequiredService<Visitor>().Name ?? "site");

    /// <summary>By the application's clock, a signature lasts 30 s and a job takes 40 s.</summary>
    private static async Task<string> SignJobsAsync(RpcNetStage stage, bool inCluster)
    {
        var now = 0;
        var authenticator = new JobAuthenticator(jobs: 20, isValid: expiry => now < int.Parse(expiry));
        var addClient = await ServeAsync(stage, inCluster, authenticator, async _ =>
        {
            await authenticator.AllArrived.Task;
            await Task.Delay(LongJob);
            Interlocked.Add(ref now, 40);
            return "done";
        });
        var signer = new Signer("authorization", () => $"Bearer {now + 30}");
        var host = await stage.StartAsync(services => addClient(services).AddFilter(signer));
        return await StartTwentyJobs(host).TallyAsync();
    }

    private static List<Task<string>> StartTwentyJobs(IHost host)
    {
        var jobs = host.Services.GetRequiredService<IJobs>();
        return Enumerable.Range(0, 20).Select(job => JobAuthenticator.Label(jobs, job).RunAsync($"{job}")).ToList();
    }

    /// <summary>Starts a server, and returns a function that registers its client.</summary>
    private static async Task<Func<IServiceCollection, IRpcClientBuilder>> ServeAsync(
        RpcNetStage stage, bool inCluster, IRpcAuthenticator authenticator, Func<RpcCallContext, Task<string>> run)
    {
        void Register(IRpcNetBuilder rpc) => Jobs.AddTo(rpc, run).Services.AddSingleton(authenticator);

        if (!inCluster)
        {
            var server = await stage.ServeAsync(Register);
            return services => services.AddRpcClient<IJobs>(server.Address);
        }

        var worker = await stage.StartWorkerAsync(Register);
        return services =>
        {
            RpcNetStage.Join(services, worker);
            return services.AddRpcClient<IJobs>(RpcNetStage.Workers);
        };
    }

    private sealed class Signer(string header, Func<string> getSignature) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            context.RequestMetadata.Add(header, getSignature());
            return next(context);
        }
    }
}
