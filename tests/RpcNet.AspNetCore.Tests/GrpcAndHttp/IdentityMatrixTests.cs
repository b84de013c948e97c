using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Claims;
using Doors.Protos;
using Microsoft.AspNetCore.Http;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>
/// Whose context a call has: for each source of identity, door, kind of target and kind of call. Bob owns the scope, and Ann is the
/// stranger whose flow runs his code. A context reads "user|tenant|what a filter has read|baggage|deadline".
/// </summary>
public sealed class IdentityMatrixTests : IAsyncDisposable
{
    private const string Nobody = "||||";

    private readonly ConcurrentDictionary<string, Func<IServiceProvider, Task>> _work = new();
    private Deployment _d = null!;
    private string _seen = "";

    /// <summary>How work reaches the front end.</summary>
    private enum Via
    {
        Request,
        Call,
    }

    private delegate Task<Outcome> Client(Call call);

    [Theory(Timeout = 120_000)]
    [InlineData("cluster")]
    [InlineData("agents")]
    [TierData(Tier.CI, "address")]
    [TierData(Tier.CI, "director")]
    public async Task Call_HasTheUserOfItsScope_AndNeverAStrangers(string target)
    {
        await StartAsync(target);
        foreach (var door in Enum.GetValues<Door>().Where(static door => door != Door.HttpLocal))
        {
            foreach (var call in DoorMatrixTests.CallsOf(door))
            {
                var cases = door.IsOutside() ? ListOutside(door, call, target) : ListInside(door, call);
                await foreach (var (source, expected) in cases)
                {
                    Assert.Equal((door, call.Kind, source, expected), (door, call.Kind, source, _seen));
                    _seen = "no call";
                }
            }
        }
    }

    [Fact(Timeout = 120_000)]
    public async Task WithUser_HasTheLimitsOfForwardUser()
    {
        await StartAsync("cluster");
        var (services, carol) = (_d.Front.Services, User("carol"));
        var plain = services.GetRequiredKeyedService<IContract>("plain");
        var claims = "";
        _d.Script.OnCall = (call, _) =>
            Task.FromResult(claims = $"{string.Join(',', call.User.Claims.Select(static c => c.Value))}|{call.CallingMember}");

        // Neither a claim that nobody has named, nor the process's token and certificate, nor a loss of the user on the way.
        await plain.WithUser(carol).WithCallOptions(new() { WaitForReady = true }).WithTimeout(TimeSpan.FromMinutes(1)).AskAsync("");
        Assert.Equal("carol|", claims);
        await ((ContractClient)plain).WithUser(carol).WithCallOptions(null).AskAsync("", default);
        Assert.Equal("carol|", claims);
        await plain.WithUser(new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, "carol")]))).AskAsync("");
        Assert.Equal("|", claims);

        await using var outsider = await RpcNet.Testing.RpcTestHost.StartAsync(
            b => b.Services.AddRpcClient<IContract>(AddressOf(_d.Worker)), new() { Join = _d.Seed });
        var refused = await outsider.Services.GetRequiredService<IContract>().WithUser(carol).CallAsync(new Call(RpcMethodKind.Unary));
        Assert.Equal(RpcStatusCode.Unauthenticated, refused.Status);
        await _d.AddWorkerAsync(static rpc => rpc.AddService<IContract, Contract>().AddCluster(static c => c.Tags["old"] = "yes"));
        await using var old = services.GetRequiredService<IRpcChannelFactory>().Create("cluster:old=yes");
        await old.ConnectAsync(waitForReady: true);
        Assert.Contains("AcceptForwardedUsers", (await old.CreateClient<IContract>().WithUser(carol).CallAsync(new(default))).Text);
    }

    [Fact(Timeout = 120_000)]
    public async Task Work_ThatOutlivesItsCall_HasNoContext()
    {
        await StartAsync("cluster");
        ExecutionContext? flow = null;
        await RunAsync("ann", Via.Call, _ => Task.FromResult(flow = ExecutionContext.Capture()));

        await Eventually.True(() =>
        {
            RpcCallContext? context = null;
            ExecutionContext.Run(flow!, _ => context = new RpcContextAccessor().Context, null);
            return context is null;
        });
    }

    public ValueTask DisposeAsync() => _d.DisposeAsync();

    private static string ContextOf(string user, Via via) => $"{user}|{user}|{FlowOf(user, via)}";

    /// <summary>As with HttpClient, filters, baggage and the deadline follow the flow.</summary>
    private static string FlowOf(string user, Via via) => $"{user}|{user}|{(via == Via.Call ? "deadline" : "")}";

    private static ClaimsPrincipal User(string name) => new(new ClaimsIdentity([new(ClaimTypes.Name, name), new("secret", "s")], "Test"));

    private static string AddressOf(Site site) => $"{site.Services.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint}";

    private static Client Resolve(IServiceProvider scope, Door door) => door == Door.Grpc
        ? scope.GetRequiredService<Probe.ProbeClient>().CallAsync
        : scope.GetRequiredService<IContract>().CallAsync;

    /// <summary>The filter stands for any code that reads the ambient request or call.</summary>
    private static void Forward(RpcClientOptions options) => options.ForwardUser().ForwardMetadata("tenant")
        .AddFilter(new RpcInlineFilter(static (call, next) =>
        {
            var user = new RpcContextAccessor().Context?.User ?? new HttpContextAccessor().HttpContext?.User;
            call.RequestMetadata.Add("read", user?.Identity?.Name ?? "");
            return next(call);
        }));

    /// <summary>Makes each call, and then returns its name and the context that it must have had.</summary>
    private async IAsyncEnumerable<(string Source, string Expected)> ListInside(Door door, Call call)
    {
        var root = _d.Front.Services;
        await Resolve(root, door)(call);
        yield return ("no work", Nobody);

        foreach (var via in Enum.GetValues<Via>())
        {
            await RunAsync("bob", via, scope => Resolve(scope, door)(call));
            yield return ($"own {via}", ContextOf("bob", via));

            await RunAsync("bob", via, _ => Resolve(root, door)(call));
            yield return ($"singleton in a {via}", $"|bob|{FlowOf("bob", via)}");

            await using var child = root.CreateAsyncScope();
            await RunAsync("bob", via, _ => Resolve(child.ServiceProvider, door)(call));
            yield return ($"scope within a {via}", $"|bob|{FlowOf("bob", via)}");

            await using var job = root.CreateAsyncScope();
            var ofJob = Resolve(job.ServiceProvider, door);
            await RunAsync("ann", via, _ => ofJob(call));
            yield return ($"background scope in a {via}", $"|ann|{FlowOf("ann", via)}");

            await RunAsync("bob", via, scope =>
            {
                var client = Resolve(scope, door);
                using var detached = ExecutionContext.SuppressFlow();
                return Task.Run(() => client(call));
            });
            yield return ($"{via} on a background thread", "bob|bob|||");

            await foreach (var row in ListWithStranger(door, call, via))
            {
                yield return row;
            }

            if (door == Door.Contract)
            {
                await RunAsync("bob", via, scope => scope.GetRequiredService<IContract>().WithUser(User("carol")).CallAsync(call));
                yield return ($"WithUser in a {via}", "carol" + ContextOf("bob", via)["bob".Length..]);

                await RunAsync("ann", via, _ => job.ServiceProvider.GetRequiredService<IContract>().WithUser(User("carol")).CallAsync(call));
                yield return ($"WithUser of a background scope in a {via}", $"carol||{FlowOf("ann", via)}");
            }
        }
    }

    private async IAsyncEnumerable<(string Source, string Expected)> ListWithStranger(Door door, Call call, Via owner)
    {
        foreach (var stranger in Enum.GetValues<Via>())
        {
            Client early = null!;
            await RunAsync("bob", owner, scope =>
            {
                early = Resolve(scope, door);
                return RunAsync("ann", stranger, _ => early(call));
            });
            yield return ($"{owner} in a stranger's {stranger}", $"bob|bob|{FlowOf("ann", stranger)}");

            await RunAsync("bob", owner, scope => RunAsync("ann", stranger, _ => Resolve(scope, door)(call)));
            yield return ($"{owner}, first used in a stranger's {stranger}", $"bob|bob|{FlowOf("ann", stranger)}");

            await RunAsync("ann", stranger, _ => early(call));
            yield return ($"ended {owner} in a stranger's {stranger}", $"||{FlowOf("ann", stranger)}");

            await RunAsync("bob", owner, async _ =>
            {
                await using var kept = _d.Front.Services.CreateAsyncScope();
                var client = Resolve(kept.ServiceProvider, door);
                await RunAsync("ann", stranger, _ => client(call));
            });
            yield return ($"scope within a {owner}, in a stranger's {stranger}", $"|ann|{FlowOf("ann", stranger)}");
        }
    }

    private async IAsyncEnumerable<(string Source, string Expected)> ListOutside(Door door, Call call, string target)
    {
        await _d.CallAsync(door, call);
        yield return ("anonymous", Nobody);

        await _d.CallAsync(door, call with { Headers = new() { ["user"] = "bob", ["tenant"] = "acme" } });

        // What a filter adds could be a secret, so an agent gets only the keys that the application names.
        yield return ("signed in", target == "agents" ? "bob|acme|||" : "bob|acme|bob||");

        await _d.CallAsync(door, call.As("bob"));
        yield return ("token", target == "agents" ? Nobody : $"bob{Nobody}");
    }

    /// <summary>Runs code in a request or call of a user. Its caller is a fresh flow, as another process would be.</summary>
    private async Task RunAsync(string user, Via via, Func<IServiceProvider, Task> work)
    {
        var id = $"{Guid.NewGuid()}";
        _work[id] = work;
        Task sending;
        using (ExecutionContext.SuppressFlow())
        {
            sending = Task.Run(via == Via.Call ? CallAsync : RequestAsync);
        }

        await sending;

        async Task CallAsync()
        {
            using var activity = new Activity("caller").AddBaggage("of", user).Start();
            var options = new RpcCallOptions { Timeout = TimeSpan.FromMinutes(1), Metadata = new() { { "tenant", user } } };
            await _d.Front.Services.GetRequiredKeyedService<IContract>("self").WithCallOptions(options).WithUser(User(user)).AskAsync(id);
        }

        async Task RequestAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"/run?id={id}")
            {
                Headers = { { "user", user }, { "tenant", user }, { "baggage", $"of={user}" } },
            };
            using var response = await _d.Front.Http.SendAsync(request);
            response.EnsureSuccessStatusCode();
        }
    }

    private async Task StartAsync(string kind)
    {
        var target = "";
        _d = new Deployment
        {
            HasAgents = kind == "agents",
            Serve = static rpc => rpc.AcceptForwardedUsers().AddService<IContract, Contract>().AddGrpcService<GrpcProbe>(),
            MapWorker = static _ => { },
            ConfigureFront = builder =>
            {
                target = kind switch
                {
                    "address" => AddressOf(_d.Worker),
                    "director" => $"director:{_d.Seed.EndPoint}?role=worker",
                    _ => $"{kind}:role=worker",
                };
                var services = builder.Services;
                services.AddRpcClient<IContract>(target).ForwardUser().Configure(Forward);
                services.AddRpcGrpcClient<Probe.ProbeClient>(target).Configure(Forward);
                services.AddRpcClient<IContract>(target, "plain").AddBearerToken(static (_, _) => new("admin"));
                services.AddRpcClient<IContract>("cluster:role=front", "self");
                services.AddRpcNet().AddCluster(static c => c.Tags["role"] = "front").AcceptForwardedUsers()
                    .MapUnary<string, string>("doors.v1.Contract/Ask", async (id, call, _) =>
                    {
                        await _work[id](call.Services!);
                        return "";
                    });
            },
            MapFront = app =>
            {
                app.Use(static (http, next) =>
                {
                    http.User = http.Request.Headers["user"] is [{ } name] ? User(name) : http.User;
                    return next(http);
                });
                app.MapRpcService<IContract>();
                app.MapRpcGrpcGateway(target, Forward);
                app.MapGet("/run", (string id, HttpContext http) => _work[id](http.RequestServices));
            },
        };
        _d.Script.OnCall = (call, _) => Task.FromResult(_seen = string.Join(
            '|',
            call.User.Identity?.Name,
            call.RequestMetadata["tenant"],
            call.RequestMetadata["read"],
            Activity.Current?.GetBaggageItem("of"),
            call.RemainingTime is null ? "" : "deadline"));
        await _d.StartAsync();
        await _d.Front.Services.GetRequiredService<IContract>().WithCallOptions(new() { WaitForReady = true }).AskAsync("");
    }
}
