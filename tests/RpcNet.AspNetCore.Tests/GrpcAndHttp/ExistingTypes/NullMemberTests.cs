using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Nerdbank.MessagePack;
using RpcNet.Hosting.Tests.Support;
using RpcNet.Serialization;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

/// <summary>Null in a member that's declared without "?".</summary>
public sealed class NullMemberTests : IClassFixture<JsonDoors>, IDisposable
{
    private const int NullMemberEvent = 1123;
    private const string Line = "AllowNullMembers = true";

    private static readonly Dictionary<string, (string Member, Func<IPeople, string?, Task<string?>> Call)> Places = new()
    {
        ["Result"] = ("Person.Name", static async (people, name) => (await people.Result(name)).Name),
        ["Nested"] = ("Person.Name", static async (people, name) => (await people.Nested(name)).People[^1].Name),
        ["Collection"] = ("Team.People", static async (people, name) => (await people.Collection(name)).People?[0].Name),
        ["Struct"] = ("Badge.Name", static async (people, name) => (await people.Struct(name)).Name),
        ["Library"] = ("LibraryPerson.Name", static async (people, name) => (await people.Library(name)).Name),
        ["Download"] = ("Person.Name", static async (people, name) => (await people.Download(name).ToListAsync())[0].Name),
        ["Upload"] = ("Person.Name", static async (people, name) => (await people.Upload(AsyncEnumerable.Repeat(name, 1))).Name),
    };

    private readonly JsonDoors _doors;
    private readonly LogCollector _log = new();
    private readonly MeterListener _meters = new();
    private readonly ConcurrentQueue<string?> _statuses = new();

    public NullMemberTests(JsonDoors doors)
    {
        _doors = doors;
        _meters.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Name == "rpc.server.call.duration")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _meters.SetMeasurementEventCallback<double>((_, _, tags, _) =>
        {
            var values = tags.ToArray().ToDictionary();
            if (((string)values["rpc.method"]!).Split('/')[0] is "existing.Strict" or "existing.Lenient")
            {
                _statuses.Enqueue((string?)values["rpc.response.status_code"]);
            }
        });
        _meters.Start();
    }

    public static MatrixTheoryData<string, bool> PlacesAndSerializers => new(Places.Keys, [false, true]);

    private IEnumerable<string> Reports => _log.Entries.Where(static e => e.Id == NullMemberEvent).Select(static e => e.Text);

    public void Dispose() => _meters.Dispose();

    [Theory]
    [MemberData(nameof(PlacesAndSerializers))]
    public async Task Response_WithNull_IsLoggedAndCountedAsAFailure(string method, bool hasOwnOptions)
    {
        await using var host = await StartAsync(hasOwnOptions ? new() : null);
        var (member, call) = Places[method];

        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => call(host.CreateClient<IStrictPeople>(), null));
        await Eventually.True(() => !_statuses.IsEmpty);
        Assert.Equal("a", await call(host.CreateClient<IStrictPeople>(), "a"));

        Assert.Contains(Line, fault.Message);
        Assert.StartsWith($"existing.Strict/{method} sent null in {member},", Assert.Single(Reports));
        Assert.Contains(Line, Reports.Single());
        Assert.Equal(["INTERNAL", "OK"], _statuses);
    }

    [Theory]
    [MemberData(nameof(PlacesAndSerializers))]
    public async Task Response_WithAllowedNull_ArrivesQuietly(string method, bool hasOwnOptions)
    {
        await using var host = await StartAsync(hasOwnOptions ? new() : null);

        Assert.Null(await Places[method].Call(host.CreateClient<ILenientPeople>(), null));

        Assert.Empty(Reports);
        Assert.Equal(["OK"], _statuses);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Response_WithNullsThatReceiversAccept_IsASuccess(bool hasOwnOptions)
    {
        await using var host = await StartAsync(hasOwnOptions ? new() : null);

        Assert.Null((await host.CreateClient<IStrictPeople>().Harmless()).Mutable.Name);

        Assert.Empty(Reports);
        Assert.Equal(["OK"], _statuses);
    }

    [Fact]
    public async Task Response_OfASerializerThatAcceptsNull_IsASuccess()
    {
        await using var host = await StartAsync(
            new() { DeserializeDefaultValues = DeserializeDefaultValuesPolicy.AllowNullValuesForNonNullableProperties });

        await host.Channel.CallAsync<string?, NullablePerson>("existing.Strict/Result", null);

        Assert.Empty(Reports);
        Assert.Equal(["OK"], _statuses);
    }

    [Fact]
    public async Task Response_WithNull_StillReachesCallersThatCanReadIt()
    {
        await using var host = await StartAsync();
        var worker = _doors.Deployment.Worker;

        Assert.Equal((200, """{"name":null}"""), await ShelfFixture.PostAsync(worker, "Result", "{}", "existing.Strict"));
        Assert.Equal(["OK"], _statuses);
        Assert.True(worker.Log.Has(NullMemberEvent));
        Assert.Equal("""{"Name":null}""", await _doors.CallAsToolAsync("existing.Strict/Result", """{"name":null}"""));
        Assert.Equal(new(null), await host.Channel.CallAsync<string?, NullablePerson>("existing.Strict/Result", null));
    }

    [Fact]
    public async Task Log_OfManyCalls_HasACountForEachMethod()
    {
        var time = new FakeTimeProvider();
        await using var host = await StartAsync(time: time);
        var people = host.CreateClient<IStrictPeople>();

        for (var i = 0; i < 3; i++)
        {
            await Assert.ThrowsAsync<RpcFaultException>(() => people.Result(null));
        }

        await Assert.ThrowsAsync<RpcFaultException>(() => people.Nested(null));
        time.Advance(TimeSpan.FromSeconds(15));
        await Assert.ThrowsAsync<RpcFaultException>(() => people.Result(null));

        Assert.Equal(3, Reports.Count());
        Assert.EndsWith("(2 similar messages suppressed)", Reports.Last());
    }

    [Fact]
    public async Task DeclaredError_WithNull_IsLoggedUnlessAllowed_AndKeepsItsStatus()
    {
        await using var host = await StartAsync();

        var error = await Assert.ThrowsAsync<DuplicateException>(() => host.CreateClient<ILenientPeople>().Fail(null));
        var fault = await Assert.ThrowsAsync<RpcFaultException>(() => host.CreateClient<IStrictPeople>().Fail(null));

        Assert.Null(error.Existing!.Name);
        Assert.Contains(Line, fault.InnerException!.Message);
        Assert.StartsWith("existing.Strict/Fail sent null in Person.Name,", Assert.Single(Reports));
        Assert.Equal(["ALREADY_EXISTS", "ALREADY_EXISTS"], _statuses);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Request_WithNull_FailsAtItsSenderUnlessAllowed(bool hasOwnOptions)
    {
        await using var host = await StartAsync(hasOwnOptions ? new() : null);
        var team = new Team([new(null!)]);

        foreach (var call in new Func<IPeople, Task>[] { p => p.Echo(team), p => p.Count(team.People.ToAsyncEnumerable()) })
        {
            await call(host.CreateClient<ILenientPeople>());
            var fault = await Assert.ThrowsAsync<RpcFaultException>(() => call(host.CreateClient<IStrictPeople>()));

            Assert.Equal(RpcStatusCode.InvalidArgument, fault.Status);
            Assert.Contains("Name", fault.Message);
            Assert.Contains(Line, fault.Message);
        }

        Assert.Empty(Reports);
    }

    [Theory]
    [InlineData("""{"People":null}""")]
    [InlineData("""{"People":[null]}""")]
    [InlineData("""{"People":[{"Name":null}]}""")]
    public async Task Json_WithNull_IsRefusedUnlessAllowed(string team)
    {
        await _doors.AssertAnswerAsync("existing.Lenient", "Echo", team, team);

        var refused = await ShelfFixture.PostAsync(_doors.Deployment.Worker, "Echo", $$"""{"value":{{team}}}""", "existing.Strict");
        Assert.Equal(400, refused.Status);
    }

    private Task<RpcTestHost> StartAsync(MessagePackSerializer? options = null, TimeProvider? time = null) => RpcTestHost.StartAsync(
        builder =>
        {
            builder.Logging.AddProvider(_log);
            var rpc = JsonDoors.Serve(builder.Services.AddRpcNet());
            if (options is not null)
            {
                rpc.AddSerializer(new MessagePackRpcSerializer(options));
            }
        },
        new RpcTestHostOptions { Time = time });
}
