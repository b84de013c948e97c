using System.Buffers;
using System.Text.Json;
using Nerdbank.MessagePack;
using RpcNet.Serialization;

namespace AspNetCore.Tests.GrpcAndHttp.Values;

/// <summary>A value arrives as it was sent, or the call fails. The receiver is in another time zone and culture.</summary>
[Collection(Place.Collection)]
public sealed class GeneratedValueTests(ValueDoors doors) : IClassFixture<ValueDoors>, IDisposable
{
    /// <summary>Offsets of whole, half and quarter hours, daylight saving time of half an hour, and both ends of the day.</summary>
    private static readonly string[] Zones =
        ["UTC", Place.China, Place.NewYork, "Europe/Dublin", "Asia/Kathmandu", "Australia/Lord_Howe", "Pacific/Kiritimati"];

    private static readonly Dictionary<string, IRpcSerializer> Serializers = new()
    {
        ["default"] = MessagePackRpcSerializer.Default,
        ["own options"] = new MessagePackRpcSerializer(new MessagePackSerializer()),
        ["MessagePack-CSharp"] = MessagePackCSharpRpcSerializer.WithRuntimeFormatters(),
    };

    private readonly Place _place = new();

    /// <summary>Sends a message, and calls <paramref name="move"/> on the way. Returns null if the call has failed.</summary>
    private delegate Task<object?> Route(object message, Action move);

    public static TheoryData<string, string> Routes => new()
    {
        { "Plain", "default>default" }, { "Plain", "default>own options" }, { "Plain", "own options>default" },
        { "Library", "default>default" },
        { "Attributed", "default>MessagePack-CSharp" }, { "Attributed", "MessagePack-CSharp>own options" },
        { "Plain", "HTTP" }, { "Plain", "forwarded HTTP" }, { "Plain", "tool" },
        { "Library", "HTTP" }, { "Attributed", "HTTP" },
    };

    public void Dispose() => _place.Dispose();

    [Theory]
    [MemberData(nameof(Routes))]
    public Task Value_ArrivesEqualOrFails(string method, string route) => CheckAsync(method, route, seed: 1, rounds: 3);

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Routes))]
    public Task ManyValues_ArriveEqualOrFail(string method, string route) => CheckAsync(method, route, seed: 2, rounds: 40);

    [Theory]
    [InlineData("default>default")]
    [InlineData("own options>own options")]
    [InlineData("HTTP")]
    [InlineData("tool")]
    public async Task UnpairedSurrogate_ArrivesAsWithSystemTextJson(string route)
    {
        const string Text = "a\uD83Db";

        var arrived = (PlainValues?)await FindRoute("Plain", route)(new PlainValues { Text = Text }, static () => { });

        Assert.Equal(JsonSerializer.Deserialize<string>(JsonSerializer.Serialize(Text)), arrived!.Text);
    }

    [Theory]
    [InlineData("HTTP")]
    [InlineData("forwarded HTTP")]
    public async Task RepeatInTheJsonOfASet_IsIgnoredAsWithSystemTextJson(string door)
    {
        const string Chore = """{"name":"a","number":1}""";

        await doors.CallAsync(
            door, "Plain", $$"""{"names":["a","b","\u0061"],"frozen":[1,"1"],"chores":[{{Chore}},{{Chore}}],"queue":[1,1]}""");

        var kept = Assert.IsType<PlainValues>(doors.Service.Kept);
        Assert.Equal((2, 1, 1, 2), (kept.Names!.Count, kept.Frozen!.Count, kept.Chores!.Count, kept.Queue!.Count));
        Assert.Null(await doors.CallAsync(door, "Plain", $$"""{"chores":[{{Chore}},{"name":"b","number":1}]}"""));
    }

    private static Task<object?> Send<T>(RpcMarshaller<T> marshaller, string route, object message, Action move)
    {
        var (writer, reader) = (Serializers[route.Split('>')[0]], Serializers[route.Split('>')[1]]);
        try
        {
            var bytes = new ArrayBufferWriter<byte>();
            marshaller.Write(writer, bytes, (T)message);
            move();
            return Task.FromResult<object?>(marshaller.Read(reader, bytes.WrittenMemory));
        }
        catch (RpcSerializationException)
        {
            return Task.FromResult<object?>(null);
        }
    }

    private Route FindRoute(string method, string route) => (method, route.Contains('>')) switch
    {
        ("Plain", true) => (message, move) => Send(ValuesContract.PlainMethod.Request, route, message, move),
        ("Library", true) => (message, move) => Send(ValuesContract.LibraryMethod.Request, route, message, move),
        (_, true) => (message, move) => Send(ValuesContract.AttributedMethod.Request, route, message, move),
        _ => (message, move) => SendAsJsonAsync(route, method, message, move),
    };

    /// <summary>The message goes out as a result, and its JSON comes back as an argument.</summary>
    private async Task<object?> SendAsJsonAsync(string door, string method, object message, Action move)
    {
        doors.Service.Kept = message;
        var json = await doors.CallAsync(door, method, "null");
        move();
        return json is not null && await doors.CallAsync(door, method, json) is not null ? doors.Service.Kept : null;
    }

    private async Task CheckAsync(string method, string route, int seed, int rounds)
    {
        var random = new Random(seed);

        // System.Text.Json converts this type for HTTP. It moves a local time beyond the range to the range's end.
        var values = new RandomValues(random, hasLocalLimits: (method, route) != ("Attributed", "HTTP"));
        var type = typeof(IValues).GetMethod(method)!.GetParameters()[0].ParameterType;
        var send = FindRoute(method, route);
        List<string> changes = [];
        List<string> failures = [];
        var members = type.GetProperties().OrderBy(static p => p.Name, StringComparer.Ordinal).ToList();
        foreach (var member in Enumerable.Repeat(members, rounds).SelectMany(static all => all))
        {
            var (from, to) = (random.GetItems(Zones, 1)[0], random.GetItems(Zones, 1)[0]);
            var cultures = random.GetItems(Place.Cultures, 2);
            Place.MoveTo(from, cultures[0]);
            var message = values.Message(type, member);
            var sent = ValueText.Of(message);

            // A value that's declared as object arrives from JSON as a JsonElement.
            if (!route.Contains('>') && sent.Contains("Untyped:", StringComparison.Ordinal))
            {
                continue;
            }

            if (await send(message, () => Place.MoveTo(to, cultures[1])) is not { } arrived)
            {
                failures.Add(sent);
            }
            else if (ValueText.Of(arrived) != sent)
            {
                changes.Add($"{sent} in {from} arrived as {ValueText.Of(arrived)} in {to}");
            }
        }

        Assert.True(changes.Count == 0, string.Join('\n', changes));

        // A route that refuses everything changes nothing either.
        Assert.True(failures.Count < members.Count * rounds / 8, $"Too many calls have failed:\n{string.Join('\n', failures)}");
    }
}
