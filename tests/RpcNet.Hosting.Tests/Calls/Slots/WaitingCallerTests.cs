using System.Collections.Concurrent;
using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RpcNet.Hosting;
using RpcNet.Hosting.Tests.Calls.Deployments;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>A call runs as the user who began it, however long it waits. Tokens last 3 s, and jobs take 4 s.</summary>
[Tier(Tier.CI)]
public sealed class WaitingCallerTests : TargetTests, IAsyncDisposable
{
    private const string Header = "authorization";

    private static readonly string[] Users = [.. Enumerable.Range(0, 2 * JobKinds.Length).Select(static i => $"user{i}")];

    private readonly ConcurrentQueue<(int Job, string? User)> _runs = [];
    private Deployment _d = null!;
    private Replica _site = null!;

    /// <summary>Who checks the token at the worker.</summary>
    public enum Check { Nobody, Authenticator, Filter }

    /// <summary>What adds the token at the client.</summary>
    public enum Source { BearerToken, TokenFromFactory, TokenFromHttpClient, TokenFromMadeClient, ScopedFilter, Metadata }

    /// <summary>What happens to the caller's scope once the call has begun.</summary>
    public enum Fate { Stays, Ends, GetsAnotherUser }

    public static IEnumerable<TheoryDataRow<TargetKind, Check>> Checks =>
        from target in TestRun.IsNightly ? Enum.GetValues<TargetKind>() : [TargetKind.Address, TargetKind.Cluster]
        from check in new[] { Check.Nobody, Check.Authenticator }
        select new TheoryDataRow<TargetKind, Check>(target, check);

    [Theory]
    [MemberData(nameof(Checks))]
    public async Task Jobs_ThatWait_RunAsTheirUsers(TargetKind target, Check check)
    {
        await StartAsync(target, check);
        foreach (var source in Enum.GetValues<Source>())
        {
            // The first round also waits for its connections.
            foreach (var fate in new[] { Fate.Ends, Fate.Stays, Fate.GetsAnotherUser })
            {
                _runs.Clear();

                var outcomes = await _d.FinishAsync(BeginJobs(source, fate));

                Assert.Equal($"{source} {fate} Ok", $"{source} {fate} {string.Join(',', outcomes.Distinct())}");
                Assert.Equal(Users, _runs.Order().Select(static run => run.User));
            }
        }
    }

    [Theory]
    [InlineData(TargetKind.Address, Source.TokenFromHttpClient)]
    [InlineData(TargetKind.Cluster, Source.BearerToken)]
    public async Task Token_ThatAFilterRejectsAfterTheWait_IsRenewedOnlyInItsScope(TargetKind target, Source source)
    {
        await StartAsync(target, Check.Filter);

        var renewed = await _d.FinishAsync(BeginJobs(source, Fate.Stays));
        var orphaned = await _d.FinishAsync(BeginJobs(source, Fate.Ends));

        Assert.Equal([RpcStatusCode.Ok], renewed.Distinct());
        Assert.Equal([RpcStatusCode.Ok, RpcStatusCode.Unauthenticated], orphaned.Distinct().Order());
        AssertNoJobRanAsAnother();
    }

    [Theory]
    [InlineData("site token")]
    [InlineData("typed client")]
    [InlineData("typed client's interface")]
    public async Task SiteToken_WhoseUserServersCheck_IsRenewedAfterItsScopeHasEnded(string client)
    {
        await StartAsync(TargetKind.Cluster, Check.Authenticator);
        var jobs = BeginJobs(client, Fate.Ends);
        await _d.AdvanceAsync(1);

        await _d.RemoveAsync(_d.Workers[0]);

        Assert.Equal([RpcStatusCode.Ok], (await _d.FinishAsync(jobs)).Distinct());
    }

    [Theory]
    [InlineData(Source.BearerToken, Check.Nobody)]
    [InlineData(Source.ScopedFilter, Check.Nobody)]
    [InlineData(Source.BearerToken, Check.Authenticator)]
    [InlineData(Source.ScopedFilter, Check.Authenticator)]
    public async Task RetryAndResume_AfterTheScopeHasEnded_KeepTheUser(Source source, Check check)
    {
        await StartAsync(TargetKind.Cluster, check, slots: 100);
        var jobs = _d.Cluster.RunAsync(() => Task.WhenAll(Users.Select((_, i) =>
            RunAsync($"{source}", Fate.Ends, new Job(i < JobKinds.Length ? JobKind.Read : JobKind.Resumable, 4000, i)))));
        await _d.AdvanceAsync(1);

        await _d.Cluster.KillAsync(_d.Workers[0].Name);

        Assert.Equal([RpcStatusCode.Ok], (await _d.FinishAsync(jobs)).Distinct());
        Assert.True(_runs.Count > Users.Length, "No call was sent again.");
        AssertNoJobRanAsAnother();
    }

    [Theory]
    [InlineData(Fate.Stays)]
    [InlineData(Fate.Ends)]
    public async Task SiteToken_ThatHasExpired_IsFreshWhenItsJobStarts(Fate fate)
    {
        await StartAsync(TargetKind.Cluster, Check.Authenticator);
        _d.OnJob = (_, _, _) => Read(Context).Expires > _d.Cluster.Time.GetUtcNow() ? Task.CompletedTask : throw new TimeoutException();

        Assert.Equal([RpcStatusCode.Ok], (await _d.FinishAsync(BeginJobs("site token", fate))).Distinct());
    }

    [Fact]
    public async Task Job_WhoseServerHasForgottenItsUser_DoesNotRunAsAnother()
    {
        await StartAsync(TargetKind.Address, Check.Authenticator);
        var jobs = BeginJobs(Source.BearerToken, Fate.GetsAnotherUser);
        await _d.AdvanceAsync(1);

        await _d.RestartAsync(_d.Workers[0]);

        Assert.Contains(RpcStatusCode.Unauthenticated, await _d.FinishAsync(jobs));
        AssertNoJobRanAsAnother();
    }

    [Fact]
    public async Task Job_AtAServerThatEndsCallsWithTheirToken_DoesNotStartAfterIt()
    {
        await StartAsync(TargetKind.Address, Check.Authenticator, closesOnExpiration: true);

        var outcomes = await _d.FinishAsync(BeginJobs(Source.Metadata, Fate.Stays));

        Assert.Equal([RpcStatusCode.Unauthenticated], outcomes.Distinct());
        Assert.Single(_runs);
    }

    [Fact]
    public async Task ExpiredToken_OfANewCall_IsRefusedWhileTheUsersOldJobWaitsForMinutes()
    {
        await StartAsync(TargetKind.Address, Check.Authenticator);
        var ann = _d.Client(TargetKind.Address).WithMetadata(new RpcMetadata { { Header, Sign("ann") } });
        await _d.BeginAsync(_d.Client(TargetKind.Address), new Job(Milliseconds: 200_000));
        var waiting = await _d.BeginAsync(ann, new Job(Id: 1));
        await _d.AdvanceAsync(100);

        var fault = await _d.FaultAsync(() => ann.RunAsync(new Job(Id: 2)));

        await _d.FinishAsync(waiting);
        Assert.Equal(RpcStatusCode.Unauthenticated, fault.Status);
        Assert.Equal((1, "ann"), _runs.Last());
    }

    public ValueTask DisposeAsync() => _d.DisposeAsync();

    private static (string? User, DateTimeOffset Expires) Read(RpcCallContext call) =>
        call.RequestMetadata[Header]?.Split(' ') is [.., var user, var end] ? (user, new(long.Parse(end), TimeSpan.Zero)) : default;

    private string Sign(string user) => $"{user} {_d.Cluster.Time.GetUtcNow().AddSeconds(3).UtcTicks}";

    private void AssertNoJobRanAsAnother() => Assert.All(_runs, static run => Assert.Equal(Users[run.Job], run.User));

    private Task<RpcStatusCode[]> BeginJobs(object client, Fate fate) => _d.Cluster.RunAsync(() =>
        Task.WhenAll(Users.Select((_, i) => RunAsync($"{client}", fate, new Job(JobKinds[i % JobKinds.Length], 4000, i)))));

    private async Task<RpcStatusCode> RunAsync(string name, Fate fate, Job job)
    {
        using var scope = _site.Get<IServiceScopeFactory>().CreateScope();
        var session = scope.ServiceProvider.GetRequiredService<Session>();
        session.User = Users[job.Id];
        var client = scope.ServiceProvider.GetRequiredKeyedService<IJobs>(name);
        if (name == $"{Source.Metadata}")
        {
            client = client.WithMetadata(new RpcMetadata { { Header, Sign(session.User) } });
        }

        var call = client.RunAsync(job);
        if (fate == Fate.Ends)
        {
            scope.Dispose();
        }
        else if (fate == Fate.GetsAnotherUser)
        {
            session.User = "another";
        }

        return await Record.ExceptionAsync(() => call) is { } e ? Assert.IsType<RpcFaultException>(e).Status : RpcStatusCode.Ok;
    }

    private async Task StartAsync(TargetKind target, Check check, int slots = 1, bool closesOnExpiration = false)
    {
        _d = await Deployment.StartAsync(3, worker => worker.After = builder =>
        {
            builder.Configuration["RpcNet:Server:ConcurrencyLimits:tests.calls.Jobs/*:MaxCalls"] = $"{slots}";
            builder.Configuration["RpcNet:Authorization:CloseOnAuthenticationExpiration"] = $"{closesOnExpiration}";
            if (check == Check.Authenticator)
            {
                builder.Services.AddSingleton<IRpcAuthenticator, Authenticator>();
            }
            else if (check == Check.Filter)
            {
                builder.Services.AddRpcNet().AddFilter((call, next) => Read(call).Expires > _d.Cluster.Time.GetUtcNow()
                    ? next(call)
                    : throw new RpcFaultException(RpcStatusCode.Unauthenticated, "The token has expired."));
            }
        });
        _d.OnJob = (_, job, _) =>
        {
            // A handler may pass its token on, so the token must name the user too.
            var ofToken = Read(Context).User;
            _runs.Enqueue((job.Id, check != Check.Authenticator || Context.User.Identity?.Name == ofToken ? ofToken : "mixed"));
            return Task.CompletedTask;
        };
        _site = _d.Add("site");
        _site.After = builder => AddClients(builder.Services.AddScoped<Session>(), _d.Target(target));
        await _d.StartAsync(_site);
        await _d.AdvanceAsync(1);
    }

    private void AddClients(IServiceCollection services, string target)
    {
        services.AddRpcClient<IJobs>(target, $"{Source.Metadata}");
        services.AddRpcClient<IJobs>(target, $"{Source.BearerToken}").AddBearerToken((scope, _) => new(Sign(UserOf(scope))));
        services.AddTransient(scope => new Uri($"user:{UserOf(scope)}")).AddRpcClient<IJobs>(target, $"{Source.TokenFromFactory}")
            .AddBearerToken((scope, _) => new(Sign(scope.GetRequiredService<Uri>().AbsolutePath)));
        services.AddRpcClient<IJobs>(target, "site token").AddBearerToken(
            (scope, _) => new(Sign(scope.GetRequiredService<IOptionsSnapshot<Session>>().Value.User)));
        services.AddHttpClient<SiteLogin>();
        services.AddHttpClient<ILogin, SiteLogin>("site");
        services.AddHttpClient<IUserLogin, UserLogin>();
        services.AddHttpClient("made").AddTypedClient((http, scope) => new MadeLogin(http, UserOf(scope)));
        AddLogin<MadeLogin>($"{Source.TokenFromMadeClient}");
        AddLogin<SiteLogin>("typed client");
        AddLogin<ILogin>("typed client's interface");
        AddLogin<IUserLogin>($"{Source.TokenFromHttpClient}");
        AddSigner($"{Source.ScopedFilter}", call => UserOf(call.Services!));

        static string UserOf(IServiceProvider scope) => scope.GetRequiredService<Session>().User;

        void AddLogin<T>(string name) where T : ILogin =>
            services.AddRpcClient<IJobs>(target, name).AddBearerToken((scope, _) => new(Sign(scope.GetRequiredService<T>().User)));

        void AddSigner(string name, Func<RpcCallContext, string> findUser) =>
            services.AddRpcClient<IJobs>(target, name).AddFilter(new RpcInlineFilter((call, next) =>
            {
                call.RequestMetadata.Add(Header, Sign(findUser(call)));
                return next(call);
            }));
    }

    private interface ILogin
    {
        string User { get; }
    }

    private interface IUserLogin : ILogin;

    private sealed record SiteLogin(HttpClient Http, IOptionsSnapshot<Session> Settings) : ILogin
    {
        public string User => Settings.Value.User;
    }

    private sealed record MadeLogin(HttpClient Http, string User) : ILogin;

    private sealed record UserLogin(HttpClient Http, Session Session) : IUserLogin
    {
        public string User => Session.User;
    }

    private sealed class Session
    {
        public string User { get; set; } = "site";
    }

    private sealed class Authenticator(TimeProvider time) : IRpcAuthenticator
    {
        public ValueTask<RpcAuthenticationResult> AuthenticateAsync(RpcCallContext context)
        {
            var (user, expires) = Read(context);
            return new(expires > time.GetUtcNow()
                ? RpcAuthenticationResult.Success(new(new ClaimsIdentity([new(ClaimTypes.Name, user!)], "Test"))) with { Expires = expires }
                : RpcAuthenticationResult.Fail("The token has expired."));
        }
    }
}
