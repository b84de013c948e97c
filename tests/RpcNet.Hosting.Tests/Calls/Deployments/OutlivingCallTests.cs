using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>A handler starts a job for Ann, and returns. Filters that run after that must not turn it into the site's job.</summary>
public sealed class OutlivingCallTests : IAsyncDisposable
{
    private const string Header = "user";
    private const int Ann = 7;
    private const int Site = 0;

    private static readonly JobKind[] Kinds = Enum.GetValues<JobKind>();

    private readonly ConcurrentQueue<(int InMetadata, int InArguments)> _runs = [];
    private readonly ConcurrentQueue<string?> _nonces = [];
    private Deployment _d = null!;
    private Replica _site = null!;
    private bool _hasFirstAttemptExpired;

    /// <summary>How a filter learns the user.</summary>
    public enum Way { ScopedClass, ScopedService, AccessorClass, AccessorService, HttpHandler }

    public static TheoryData<Way> Ways => new(Enum.GetValues<Way>());

    public static MatrixTheoryData<Way, bool> Expiries => new(Enum.GetValues<Way>(), [false, true]);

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
    [MemberData(nameof(Expiries))]
    public async Task Retry_WithTheEarlierArguments_HasTheirMetadataUntilItIsRejected(Way way, bool hasExpired)
    {
        var signer = new RpcInlineFilter(static (call, next) =>
        {
            call.RequestMetadata.Add("nonce", $"{((Job)call.Request!).Id}");
            return next(call);
        });
        var attempts = 0;
        var counter = new RpcInlineFilter((call, next) =>
        {
            call.RequestMetadata.Add("attempt", $"/{++attempts}");
            return next(call);
        });
        await StartAsync(2, TargetKind.Cluster, client =>
        {
            AddStamp(client.AddFilter(counter), way);
            client.AddFilter(signer);
        });
        FailFirstRun();
        _hasFirstAttemptExpired = hasExpired;

        Assert.Equal(["Ok"], await RunAsAnnAsync([JobKind.Read]));
        Assert.Equal([$"{Ann}/1", $"{Ann}/{(hasExpired ? attempts : 1)}"], _nonces);
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Resume_OfAJobWhoseFilterStampsItsArguments_DoesNotSendTheSitesStamp(Way way)
    {
        await StartAsync(2, TargetKind.Cluster, client => AddStamp(client, way));
        var running = RunAsAnnAsync([JobKind.Resumable], advances: false);
        await _d.AdvanceAsync(0.5);

        await _d.Cluster.KillAsync(_d.Runs.Single().Worker);

        Assert.Equal([nameof(ObjectDisposedException)], await _d.FinishAsync(running));
        Assert.Equal([(Ann, Ann)], _runs);
    }

    [Theory]
    [InlineData(JobKind.Read, true)]
    [InlineData(JobKind.Read, false)]
    [InlineData(JobKind.Resumable, true)]
    [InlineData(JobKind.Resumable, false)]
    public async Task Filter_BesideOneThatNeedsTheCaller_StillCountsAtEachAttempt(JobKind kind, bool isOuter)
    {
        var attempts = 0;
        var counter = new RpcInlineFilter((call, next) =>
        {
            call.RequestMetadata.Add("nonce", $"{++attempts}");
            SetId(call, attempts);
            return next(call);
        });
        await StartAsync(2, TargetKind.Cluster, client => _ = isOuter
            ? client.AddFilter(counter).AddFilter<UserHeader>()
            : client.AddFilter<UserHeader>().AddFilter(counter));
        var running = RunAsAnnAsync([kind], advances: false);
        await _d.AdvanceAsync(0.5);

        await _d.Cluster.KillAsync(_d.Runs.Single().Worker);

        Assert.Equal(["Ok"], await _d.FinishAsync(running));
        Assert.Equal([(Ann, 1), (Ann, attempts)], _runs);
        Assert.Equal(["1", $"{attempts}"], _nonces);
    }

    [Fact]
    public async Task Filter_ThatCallsNextAgain_AddsMetadataBesideTheKeptUser()
    {
        var login = new RpcInlineFilter(static async (call, next) =>
        {
            await Assert.ThrowsAsync<RpcFaultException>(async () => await next(call));
            call.RequestMetadata.Add("nonce", "login");
            await next(call);
        });
        await StartAsync(1, TargetKind.Address, client => client.AddFilter(login).AddFilter<UserHeader>());
        FailFirstRun();

        Assert.Equal(["Ok"], await RunAsAnnAsync([JobKind.Write]));
        Assert.Equal([Ann, Ann], _runs.Select(static run => run.InMetadata));
        Assert.Equal([null, "login"], _nonces);
    }

    [Theory]
    [InlineData(TargetKind.Cluster)]
    [InlineData(TargetKind.Name)]
    public async Task FiltersTimeout_DoesNotEndTheWaitForAFirstServer(TargetKind target)
    {
        await StartAsync(0, target, client => AddStamp(client.AddFilter(new RpcInlineFilter(LimitAsync)), Way.ScopedClass));
        var running = RunAsAnnAsync(Kinds, advances: false, waitsForReady: true);
        await _d.AdvanceAsync(5);

        await StartWorkerAsync();

        Assert.Equal(["Ok"], (await _d.FinishAsync(running)).Distinct());
        Assert.Equal(Kinds.Select(static _ => (Ann, Ann)), _runs);

        async ValueTask LimitAsync(RpcCallContext call, RpcFilterDelegate next) =>
            await next(call).AsTask().WaitAsync(TimeSpan.FromSeconds(2), _d.Cluster.Time);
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
            if (metadata[Header] is { } user)
            {
                _nonces.Enqueue(metadata["attempt"] is { } attempt ? metadata["nonce"] + attempt : metadata["nonce"]);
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

            builder.Services.AddRpcNet().AddFilter((call, next) => _hasFirstAttemptExpired && !_runs.IsEmpty && call.RequestMetadata["attempt"] == "/1"
                ? throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The header is too old.")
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

    private sealed class UserHeader(IRpcContextAccessor accessor) : IRpcFilter
    {
        public ValueTask InvokeAsync(RpcCallContext context, RpcFilterDelegate next)
        {
            context.RequestMetadata.Add(Header, $"{accessor.Context?.Request ?? Site}");
            return next(context);
        }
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
