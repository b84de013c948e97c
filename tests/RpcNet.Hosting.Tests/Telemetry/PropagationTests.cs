using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Context.Propagation;
using OpenTelemetry.Trace;
using RpcNet.Diagnostics;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Telemetry;

/// <summary>What a handler learns of its caller's trace and baggage.</summary>
[Collection(typeof(OwnListeners))]
public sealed class PropagationTests : IAsyncLifetime
{
    private RpcTestHost _host = null!;
    private Func<ValueTask<string>> _handle = static () => new(DescribeBaggage());

    private ITraced Client => _host.CreateClient<ITraced>();

    public async ValueTask InitializeAsync() => _host = await RpcTestHost.StartAsync(
        builder => builder.Services.AddRpcNet().AddService<ITraced>(new Traced(_ => _handle())), cancellationToken: TestContext.Current.CancellationToken);

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Traced.Kinds), MemberType = typeof(Traced))]
    public async Task Handler_WithoutAListener_HasTheCallersTrace_AndNoActivityWithoutOne(string kind)
    {
        _handle = static () => new(Activity.Current is { } a ? $"{a.TraceId} {a.ParentSpanId} {a.TraceStateString} {a.GetBaggageItem("tenant")}" : "none");
        using (var caller = new Activity("caller") { TraceStateString = "a=1" }.AddBaggage("tenant", "north").Start())
        {
            Assert.Equal($"{caller.TraceId} {caller.SpanId} a=1 north", await Traced.CallAsync(Client, kind));
        }

        Assert.Equal("none", await Traced.CallAsync(Client, kind));
    }

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Traced.Kinds), MemberType = typeof(Traced))]
    public async Task Baggage_OfBothApis_ReachesBoth_SampledOrNot(string kind)
    {
        foreach (var sampler in (Sampler[])[new AlwaysOnSampler(), new AlwaysOffSampler()])
        {
            using var tracing = Sdk.CreateTracerProviderBuilder().AddRpcNetInstrumentation().SetSampler(sampler).Build();
            using (new Activity("caller").AddBaggage("a", "Müller, 100%;=").AddBaggage("b", "old").Start())
            {
                Baggage.SetBaggage("b", "new");
                Assert.Equal("a=Müller, 100%;= b=new | a=Müller, 100%;= b=new", await Traced.CallAsync(Client, kind));
            }

            Assert.Equal("b=new | b=new", await Traced.CallAsync(Client, kind));
            Baggage.ClearBaggage();
            Assert.Equal(" | ", await Traced.CallAsync(Client, kind));
        }
    }

    [Fact(Timeout = 60_000)]
    public async Task Baggage_ChangedByAHandlerInEitherApi_ReachesTheNextOneChanged()
    {
        using var tracing = Sdk.CreateTracerProviderBuilder().AddRpcNetInstrumentation().Build();
        _handle = () =>
        {
            _handle = static () => new(DescribeBaggage());
            Baggage.RemoveBaggage("a");
            Baggage.SetBaggage("b", "2");
            Activity.Current!.SetBaggage("c", null).SetBaggage("d", "2");
            return Traced.CallAsync(Client, "unary");
        };
        Baggage.Current = Baggage.Create("abcde".ToDictionary(static c => $"{c}", static _ => "1"));
        Assert.Equal("b=2 d=2 e=1 | b=2 d=2 e=1", await Traced.CallAsync(Client, "unary"));
    }

    [Fact(Timeout = 60_000)]
    public async Task Baggage_WithPropagatorsThatLeaveItOut_StaysHere()
    {
        using var tracing = Sdk.CreateTracerProviderBuilder().AddRpcNetInstrumentation().Build();
        var (ofRuntime, ofSdk) = (DistributedContextPropagator.Current, Propagators.DefaultTextMapPropagator);
        try
        {
            DistributedContextPropagator.Current = DistributedContextPropagator.CreateNoOutputPropagator();
            Sdk.SetDefaultTextMapPropagator(new TraceContextPropagator());
            using var caller = new Activity("caller").AddBaggage("a", "1").Start();
            Baggage.SetBaggage("b", "2");
            Assert.Equal(" | ", await Traced.CallAsync(Client, "unary"));
        }
        finally
        {
            DistributedContextPropagator.Current = ofRuntime;
            Sdk.SetDefaultTextMapPropagator(ofSdk);
        }
    }

    [Theory(Timeout = 60_000)]
    [InlineData("unary")]
    [InlineData("download")]
    public async Task Baggage_AroundTheLimitOfMetadata_NeverFailsACall(string kind)
    {
        _handle = static () => new(string.Concat(Activity.Current!.Baggage.Select(static b => b.Key)));
        var client = Client.WithCallOptions(new RpcCallOptions { Metadata = new() { { "note", new string('x', 4000) } } });
        var seen = new HashSet<string>();
        for (var length = 4060; length < 4130; length++)
        {
            using var caller = new Activity("caller").AddBaggage("b", new string('x', length)).AddBaggage("a", "1").Start();
            seen.Add(await Traced.CallAsync(client, kind));
        }

        Assert.Equal(["ab", "a"], seen);
    }

    [Fact]
    public void BaggageText_OfAnyEntries_IsBounded_AndReadsBackWhatFits()
    {
        var random = new Random(29);
        for (var i = 0; i < 200; i++)
        {
            var entries = Enumerable.Range(0, random.Next(100)).ToDictionary(k => $"{k}:{NextText(5)}", _ => NextText(i));
            var limit = random.Next(12_000);
            var text = BaggageText.Write(entries, limit) ?? "";
            var read = BaggageText.Read(text);
            Assert.True(System.Text.Ascii.IsValid(text));
            Assert.InRange(text.Length, 0, Math.Min(limit, 8192));
            Assert.Equal(text.Count(static c => c == '='), read.Count);
            Assert.All(read, e => Assert.Equal(entries[e.Key], e.Value));
        }

        Assert.Equal(["a=1", "b=", "c=x y"], BaggageText.Read(" a = 1;p=2 ,=3,junk,,b=,a=2,c=x%20y").Select(static e => $"{e.Key}={e.Value}"));
        Assert.Equal(64, BaggageText.Read(string.Join(',', Enumerable.Range(0, 100).Select(static k => $"{k}=1"))).Count);
        Assert.Single(BaggageText.Read($"a=1,b={new string('x', 9000)}"));

        string NextText(int length) => random.GetString("a ,;=%+\"\nü茶", random.Next(length));
    }

    private static string DescribeBaggage() =>
        $"{string.Join(' ', (Activity.Current?.Baggage ?? []).Select(static b => $"{b.Key}={b.Value}").Order(StringComparer.Ordinal))} | "
        + string.Join(' ', Baggage.Current.GetBaggage().Select(static b => $"{b.Key}={b.Value}").Order(StringComparer.Ordinal));
}
