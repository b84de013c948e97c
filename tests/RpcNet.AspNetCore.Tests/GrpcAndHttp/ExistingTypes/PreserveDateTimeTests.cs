using System.Buffers;
using System.Text.Json.Nodes;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using Nerdbank.MessagePack;
using RpcNet.Serialization;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

/// <summary>The tests change the time zone of the process, so nothing runs beside them.</summary>
[CollectionDefinition(nameof(PreserveDateTimeTests), DisableParallelization = true)]
[Collection(nameof(PreserveDateTimeTests))]
public sealed class PreserveDateTimeTests : IClassFixture<JsonDoors>, IDisposable
{
    private const string China = "Asia/Shanghai";
    private const string NewYork = "America/New_York";

    private static readonly DateTime Midnight = new(2026, 3, 1, 0, 0, 0, DateTimeKind.Local);

    /// <summary>New York skips this time when daylight saving time begins.</summary>
    private static readonly DateTime Skipped = new(2026, 3, 8, 2, 30, 0);

    private static readonly DateTime[] Samples =
    [
        .. from time in new[] { Midnight, Midnight.AddTicks(1), Skipped, DateTime.MinValue, DateTime.MaxValue }
           from kind in Enum.GetValues<DateTimeKind>()
           select DateTime.SpecifyKind(time, kind),
    ];

    private static readonly Dictionary<string, IRpcSerializer> Serializers = new()
    {
        ["default"] = MessagePackRpcSerializer.Default,
        ["own options"] = new MessagePackRpcSerializer(new MessagePackSerializer().WithAssumedDateTimeKind(DateTimeKind.Utc)),
        ["MessagePack-CSharp"] = MessagePackCSharpRpcSerializer.Default,
    };

    private readonly string? _originalZone = Environment.GetEnvironmentVariable("TZ");
    private readonly JsonDoors _doors;

    public PreserveDateTimeTests(JsonDoors doors)
    {
        var canChangeZone = !OperatingSystem.IsWindows() && TimeZoneInfo.TryFindSystemTimeZoneById(China, out _);
        Assert.SkipUnless(canChangeZone, "Needs the variable TZ and the time zone database.");
        _doors = doors;
        MoveTo(China);
    }

    public static MatrixTheoryData<string, string> SerializerPairs => new(Serializers.Keys, Serializers.Keys);

    public static MatrixTheoryData<string, string> MethodsAndSuffixes =>
        new(["Value", "Optional", "Untyped", "Members", "Library", "Attributed", "Json"], ["", "Z", "+08:00", "-05:00"]);

    public void Dispose() => MoveTo(_originalZone);

    [Theory]
    [InlineData("default")]
    [InlineData("own options")]
    public async Task Call_KeepsClockAndKindEverywhere_OnlyInItsContract(string serializer)
    {
        await using var host = await RpcTestHost.StartAsync(
            builder => JsonDoors.Serve(builder.Services.AddRpcNet()).AddSerializer(Serializers[serializer]));
        var clock = host.CreateClient<IClockCalendar>();

        foreach (var time in Samples)
        {
            Assert.All(await SendEverywhereAsync(clock, time), arrived => AssertSame(time, arrived));
        }

        var utc = new DateTime(2026, 2, 28, 16, 0, 0, DateTimeKind.Utc);
        Assert.All(await SendEverywhereAsync(host.CreateClient<IUtcCalendar>(), Midnight), arrived => AssertSame(utc, arrived));
        Assert.True((await clock.Offset(Midnight)).EqualsExact(Midnight));
    }

    [Theory]
    [MemberData(nameof(SerializerPairs))]
    public void Value_ReadInAnotherZone_KeepsClockAndKind(string writer, string reader) => Assert.All(Samples, time =>
        AssertSame(time, SendToNewYork(time, ClockCalendarContract.ValueMethod.Request, writer, reader)));

    [Fact]
    public void RpcJson_ReadInAnotherZone_KeepsClockAndKind_OnlyInItsContract()
    {
        foreach (var time in Samples)
        {
            var json = SendToNewYork(new(time, [time], Map(time)), ClockCalendarContract.JsonMethod.Request);
            Assert.All(Flatten(json.One, json.Many, json.Map), arrived => AssertSame(time, arrived));
        }

        var converted = SendToNewYork(new(Midnight, [], []), UtcCalendarContract.JsonMethod.Request);
        AssertSame(Midnight.AddHours(-13), converted.One!.Value);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public void RepeatedHour_InTheSameZone_StaysTheSameInstant(int utcHour)
    {
        MoveTo(NewYork);
        var utc = new DateTime(2026, 11, 1, utcHour, 30, 0, DateTimeKind.Utc);
        var marshaller = ClockCalendarContract.ValueMethod.Request;

        var arrived = marshaller.Read(MessagePackRpcSerializer.Default, Write(utc.ToLocalTime(), marshaller, "default"));

        Assert.Equal(utc, arrived.ToUniversalTime());
    }

    [Theory]
    [MemberData(nameof(SerializerPairs))]
    public void Value_WithTheOptionOnOneSide_IsRefused(string writer, string reader)
    {
        var (clock, utc) = (ClockCalendarContract.ValueMethod.Request, UtcCalendarContract.ValueMethod.Request);

        var with = Assert.Throws<RpcSerializationException>(() => clock.Read(Serializers[reader], Write(Midnight, utc, writer)));
        var without = Assert.Throws<RpcSerializationException>(() => utc.Read(Serializers[reader], Write(Midnight, clock, writer)));

        Assert.Contains("PreserveDateTime = true", with.Message);

        // Without the option, Nerdbank.MessagePack reads the value and has its own words.
        Assert.Contains(reader == "own options" ? "reading DateTime" : "PreserveDateTime = true", without.Message);
    }

    [Theory]
    [MemberData(nameof(MethodsAndSuffixes))]
    public async Task Json_KeepsClockAndKind(string method, string suffix)
    {
        var answered = suffix is "" or "Z" ? suffix : "+08:00";

        await _doors.AssertAnswerAsync("existing.Clock", method, ValueWith(suffix), ValueWith(answered));

        string ValueWith(string end)
        {
            var time = $"\"2026-03-01T00:00:00{end}\"";
            if (method is "Value" or "Optional" or "Untyped")
            {
                return time;
            }

            return $$$"""{"One":{{{time}}},"Many":[{{{time}}}],"Map":{ {{{time}}}:[{{{time}}}]}}""";
        }
    }

    [Theory]
    [InlineData("existing.Clock", "2026-03-01", "2026-03-01T00:00:00")]
    [InlineData("existing.Clock", "2026-03-01T00:00:00.500Z", "2026-03-01T00:00:00.5Z")]
    [InlineData("existing.Clock", "2026-03-01T00:00Z", "2026-03-01T00:00:00Z")]
    [InlineData("existing.Clock", "2026-03-01T00:00-05:00", "2026-03-01T00:00:00+08:00")]
    [InlineData("existing.Utc", "2026-03-01T00:00:00+08:00", "2026-02-28T16:00:00Z")]
    [InlineData("existing.Utc", "2026-03-01T00:00:00", "2026-03-01T00:00:00Z")]
    public async Task Json_InAnySpelling_FollowsTheContract(string service, string sent, string answered)
    {
        await _doors.AssertAnswerAsync(service, "Value", $"\"{sent}\"", $"\"{answered}\"");

        var (_, problem) = await ShelfFixture.PostAsync(_doors.Deployment.Front, "Fail", $$"""{"value":"{{sent}}"}""", service);
        Assert.Equal(answered, (string?)JsonNode.Parse(problem)!["data"]!["until"]);
    }

    [Theory]
    [InlineData("Value", "\"2026-02-30T00:00:00\"")]
    [InlineData("Value", "\"2026-03-01T00:00:00+xx:00\"")]
    [InlineData("Value", "\"\"")]
    [InlineData("Value", "null")]
    [InlineData("Json", """{"One":5}""")]
    [InlineData("Attributed", """{"many":["soon"]}""")]
    public async Task Json_WithoutAValidTime_IsRefused(string method, string value) => Assert.Equal(
        400, (await ShelfFixture.PostAsync(_doors.Deployment.Worker, method, $$"""{"value":{{value}}}""", "existing.Clock")).Status);

    [Theory]
    [InlineData("Value")]
    [InlineData("Attributed")]
    [InlineData("Json")]
    public async Task OpenApi_StillShowsADateAndTime(string method)
    {
        var document = JsonNode.Parse(await _doors.Deployment.Front.Http.GetStringAsync("/openapi/v1.json"))!;

        Assert.Equal(CountTimes("existing.Utc"), CountTimes("existing.Clock"));
        Assert.NotEqual(0, CountTimes("existing.Clock"));

        int CountTimes(string service) => document["paths"]![$"/{service}/{method}"]!.ToJsonString().AsSpan().Count("date-time");
    }

    private static void MoveTo(string? zone)
    {
        Environment.SetEnvironmentVariable("TZ", zone);
        TimeZoneInfo.ClearCachedData();
    }

    private static void AssertSame(DateTime expected, DateTime actual) => Assert.Equal((expected, expected.Kind), (actual, actual.Kind));

    private static Dictionary<DateTime, List<DateTime>> Map(DateTime time) => new() { [time] = [time] };

    private static DateTime[] Flatten(DateTime? one, DateTime[] many, Dictionary<DateTime, List<DateTime>> map) =>
        [one!.Value, many.Single(), map.Single().Key, map.Single().Value.Single()];

    private static ReadOnlyMemory<byte> Write<T>(T value, RpcMarshaller<T> marshaller, string serializer)
    {
        var bytes = new ArrayBufferWriter<byte>();
        marshaller.Write(Serializers[serializer], bytes, value);
        return bytes.WrittenMemory;
    }

    private static T SendToNewYork<T>(T value, RpcMarshaller<T> marshaller, string writer = "default", string reader = "default")
    {
        MoveTo(China);
        var payload = Write(value, marshaller, writer);
        MoveTo(NewYork);
        return marshaller.Read(Serializers[reader], payload);
    }

    private static async Task<DateTime[]> SendEverywhereAsync(ICalendar calendar, DateTime time)
    {
        var members = await calendar.Members(new(time, [time], Map(time)));
        var library = await calendar.Library(new(time, [time], Map(time)));
        var attributed = await calendar.Attributed(new(time, [time], Map(time)));
        return
        [
            await calendar.Value(time),
            (await calendar.Optional(time))!.Value,
            (await calendar.Grid(new[,] { { time } }))[0, 0],
            (DateTime)await calendar.Untyped(time),
            await calendar.Stream(AsyncEnumerable.Repeat(time, 1)).SingleAsync(),
            (await Assert.ThrowsAsync<ClosedException>(() => calendar.Fail(time))).Until,
            .. Flatten(members.One, members.Many, members.Map),
            .. Flatten(library.One, library.Many, library.Map),
            .. Flatten(attributed.One, attributed.Many, attributed.Map),
        ];
    }
}
