using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A handler starts a job for Ann, and returns. Nothing that happens after that may turn it into the site's job.</summary>
public sealed class OutlivingCallTests : IAsyncDisposable
{
    private const string Header = "user";
    private const int Ann = 7;
    private const int Site = 0;

    private static readonly JobKind[] Kinds = Enum.GetValues<JobKind>();

    private readonly ConcurrentQueue<(int InMetadata, int InArguments)> _runs = [];
    private Deployment _d = null!;
    private Replica _site = null!;
    private bool _rejectsAnnsRetry;

    /// <summary>How a filter learns the user.</summary>
    public enum Way { ScopedClass, ScopedService, AccessorClass, AccessorService, HttpHandler }

    public static TheoryData<Way> Ways => new(Enum.GetValues<Way>());

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Job_ThatAServersFilterDeniesAfterItsWait_IsNotRenewedAsTheSite(Way way)
    {
        await StartAsync(1, TargetKind.Address, client => AddStamp(client, way), isLimited: true, deniesAnn: true);
        await _d.BeginAsync(_d.Client(TargetKind.Address), new Job(Milliseconds: 4000, Id: -1));

        var outcomes = await RunAsAnnAsync(Kinds);

        Assert.Equal(["PermissionDenied"], outcomes.Distinct());
        Assert.Empty(_runs);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Retry_OfAJobWhoseFilterStampsItsArguments_SendsTheFirstStamp(Way way)
    {
        await StartAsync(2, TargetKind.Cluster, client => AddStamp(client, way));
        FailFirstRun();

        Assert.Equal(["Ok"], await RunAsAnnAsync([JobKind.Read]));
        Assert.Equal([(Ann, Ann), (Ann, Ann)], _runs);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Resume_OfAJobWhoseFilterStampsItsArguments_SendsTheFirstStamp(Way way)
    {
        await StartAsync(2, TargetKind.Cluster, client => AddStamp(client, way));
        var running = RunAsAnnAsync([JobKind.Resumable], advances: false);
        await _d.AdvanceAsync(0.5);

        await _d.Cluster.KillAsync(_d.Runs.Single().Worker);

        Assert.Equal(["Ok"], await _d.FinishAsync(running));
        Assert.Equal([(Ann, Ann), (Ann, Ann)], _runs);
    }

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Name)]
    public async Task Job_ThatWaitsForAFirstServer_HasItsUser(TargetKind target)
    {
        await StartAsync(0, target, client => AddStamp(client, Way.AccessorClass));
        var running = RunAsAnnAsync(Kinds, advances: false, waitsForReady: true);
        await _d.AdvanceAsync(5);

        await StartWorkerAsync();

        Assert.Equal(["Ok"], (await _d.FinishAsync(running)).Distinct());
        Assert.Equal(Kinds.Select(static _ => (Ann, Ann)), _runs);
    }

    /// <summary>The delegate reads the request through a closure, where RpcNet can't see it.</summary>
    [Theory]
    [InlineData("retry", "Ok", 2)]
    [InlineData("filter's retry", "Ok", 2)]
    [InlineData("filter's wait", "Ok", 2)]
    [InlineData("rejected retry", "Unauthenticated", 1)]
    public async Task Token_AfterTheRequestHasEnded_IsNeverTheSites(string cause, string outcome, int runs)
    {
        await StartAsync(2, TargetKind.Cluster, client =>
        {
            client.AddBearerToken(static (_, _) => new($"{new RpcContextAccessor().Context?.Request ?? Site}"));
            client.AddFilter(new RpcInlineFilter(async (call, next) =>
            {
                if (cause == "filter's wait")
                {
                    await Task.Delay(TimeSpan.FromSeconds(2), _d.Cluster.Time);
                }

                if (cause == "filter's retry")
                {
                    await Assert.ThrowsAsync<RpcFaultException>(async () => await next(call));
                }

                await next(call);
            }));
        });
        FailFirstRun();
        _rejectsAnnsRetry = cause == "rejected retry";

        Assert.Equal([outcome], await RunAsAnnAsync([cause == "filter's retry" ? JobKind.Write : JobKind.Read]));
        Assert.Equal(Enumerable.Repeat(Ann, runs), _runs.Select(static run => run.InMetadata));
    }

    [Fact]
    public async Task Token_ThatWasRejectedBeforeAFiltersRetry_IsRenewed()
    {
        var asked = 0;
        await StartAsync(1, TargetKind.Cluster, client => client.AddBearerToken((_, _) => new($"{Ann + asked++}"))
            .AddFilter(new RpcInlineFilter(static async (call, next) =>
            {
                await Assert.ThrowsAsync<RpcFaultException>(async () => await next(call));
                await next(call);
            })));
        _runs.Enqueue(default);
        _rejectsAnnsRetry = true;

        await _d.RunAsync(() => _site.Get<IServiceProvider>().GetRequiredKeyedService<IJobs>("jobs").RunAsync(new Job(JobKind.Write)));

        Assert.Equal(Ann + 1, _runs.Last().InMetadata);
    }

    public ValueTask DisposeAsync() => _d.DisposeAsync();

    private static void AddStamp(IRpcClientBuilder client, Way way) => _ = way switch
    {
        Way.ScopedClass => client.AddFilter<SessionStamp>(),
        Way.AccessorClass => client.AddFilter<AccessorStamp>(),
        Way.ScopedService => client.AddFilter(new RpcInlineFilter(static (call, next) =>
            new SessionStamp(call.Services!.GetRequiredService<Session>()).InvokeAsync(call, next))),
        Way.HttpHandler => client.AddFilter(new RpcInlineFilter(static async (call, next) =>
            await StampAsync(call, next, await call.Services!.GetRequiredService<UserDirectory>().FindUserAsync()))),
        _ => client.AddFilter(new RpcInlineFilter(static (call, next) =>
            new AccessorStamp(call.Services!.GetRequiredService<IRpcContextAccessor>()).InvokeAsync(call, next))),
    };

    private static ValueTask StampAsync(RpcCallContext call, RpcFilterDelegate next, int user)
    {
        call.RequestMetadata.Add(Header, $"{user}");
        if (user != Site)
        {
            SetId(call, user);
        }

        return next(call);
    }

    private static void SetId(RpcCallContext call, int id) => call.Request = call.Request switch
    {
        (Job job, byte[] data) => (job with { Id = id }, data),
        (Job job, int received) => (job with { Id = id }, received),
        var job => (object)((Job)job! with { Id = id }),
    };

    private void FailFirstRun() => _d.AfterJob = (_, _, _) =>
        _runs.Count == 1 ? throw new RpcFaultException(RpcStatusCode.Unavailable, "Try another worker.") : Task.CompletedTask;

    private async Task<string[]> RunAsAnnAsync(JobKind[] kinds, bool advances = true, bool waitsForReady = false)
    {
        var starter = _site.Get<Starter>();
        starter.Start = jobs => Task.WhenAll(kinds.Select(async kind =>
        {
            var client = jobs.WithCallOptions(new RpcCallOptions { WaitForReady = waitsForReady });
            var error = await Record.ExceptionAsync(() => client.RunAsync(new Job(kind, Milliseconds: 1000)));
            return (error as RpcFaultException)?.Status.ToString() ?? error?.GetType().Name ?? "Ok";
        }));
        var running = _d.Cluster.RunAsync(async () =>
        {
            await _d.Channel($"{_site.Node.Address}").CreateClient<INewer>().FillAsync(Ann);
            return await starter.Jobs;
        });
        return await (advances ? _d.FinishAsync(running) : running);
    }

    private async Task StartAsync(int workers, TargetKind target, Action<IRpcClientBuilder> configure, bool isLimited = false, bool deniesAnn = false)
    {
        _d = await Deployment.StartAsync(0);
        for (var i = 0; i < workers; i++)
        {
            await StartWorkerAsync(isLimited, deniesAnn);
        }

        _d.OnJob = (_, job, _) =>
        {
            var metadata = new RpcContextAccessor().Context!.RequestMetadata;
            if ((metadata[Header] ?? metadata["authorization"]?["Bearer ".Length..]) is { } user)
            {
                _runs.Enqueue((int.Parse(user), job.Id));
            }

            return Task.CompletedTask;
        };
        _site = _d.Add("site");
        _site.After = builder =>
        {
            builder.Services.AddScoped<Session>().AddSingleton<Starter>().AddRpcNet().AddService<INewer, Endpoint>();
            builder.Services.AddTransient<UserHandler>().AddHttpClient<UserDirectory>().AddHttpMessageHandler<UserHandler>();
            configure(builder.Services.AddRpcClient<IJobs>(_d.Target(target), "jobs"));
        };
        await _d.StartAsync(_site);
        await _d.AdvanceAsync(1);
    }

    private Task<Replica> StartWorkerAsync(bool isLimited = false, bool deniesAnn = false)
    {
        var worker = _d.Add(Deployment.Role);
        worker.After = builder =>
        {
            if (isLimited)
            {
                builder.Configuration["RpcNet:Server:ConcurrencyLimits:tests.calls.Jobs/*:MaxCalls"] = "1";
            }

            builder.Services.AddRpcNet().AddFilter((call, next) => _rejectsAnnsRetry && !_runs.IsEmpty && call.RequestMetadata["authorization"] == $"Bearer {Ann}"
                ? throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The token is too old.")
                : next(call));
            builder.Services.AddRpcNet().AddFilter((call, next) => deniesAnn && call.RequestMetadata[Header] == $"{Ann}"
                ? throw new RpcFaultException(RpcStatusCode.PermissionDenied, "Ann may not run jobs.")
                : next(call));
        };
        return _d.StartAsync(worker);
    }

    private sealed class Session
    {
        public int User { get; set; } = Site;
    }

    private sealed class Starter
    {
        public Func<IJobs, Task<string[]>> Start { get; set; } = null!;

        public Task<string[]> Jobs { get; set; } = null!;
    }

    /// <summary>Takes the user as its argument.</summary>
    private sealed class Endpoint(Session session, Starter starter, [FromKeyedServices("jobs")] IJobs jobs) : NewerBase
    {
        public override ValueTask<byte[]> FillAsync(int bytes, CancellationToken cancellationToken)
        {
            session.User = bytes;
            starter.Jobs = starter.Start(jobs);
            return new([]);
        }
    }

    private sealed class SessionStamp(Session session) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) => StampAsync(context, next, session.User);
    }

    private sealed class UserDirectory(HttpClient http)
    {
        public async Task<int> FindUserAsync()
        {
            using var response = await http.GetAsync(new Uri("http://localhost/"), HttpCompletionOption.ResponseHeadersRead);
            return int.Parse(response.ReasonPhrase!);
        }
    }

    /// <summary>Answers by itself.</summary>
    private sealed class UserHandler(IRpcContextAccessor accessor) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage { ReasonPhrase = $"{accessor.Context?.Request ?? Site}" });
    }

    private sealed class AccessorStamp(IRpcContextAccessor accessor) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next) =>
            StampAsync(context, next, (int?)accessor.Context?.Request ?? Site);
    }
}
