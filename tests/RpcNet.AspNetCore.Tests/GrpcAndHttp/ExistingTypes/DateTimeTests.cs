using System.Buffers;
using System.Text.Json.Nodes;
using AspNetCore.Tests.GrpcAndHttp.Conversion;
using AspNetCore.Tests.GrpcAndHttp.Values;
using Nerdbank.MessagePack;
using RpcNet.Serialization;
using RpcNet.Testing;
using static AspNetCore.Tests.GrpcAndHttp.Values.Place;

namespace AspNetCore.Tests.GrpcAndHttp.ExistingTypes;

[Collection(Place.Collection)]
public sealed class DateTimeTests : IClassFixture<JsonDoors>, IDisposable
{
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
        ["own options"] = new MessagePackRpcSerializer(new MessagePackSerializer()),
        ["MessagePack-CSharp"] = MessagePackCSharpRpcSerializer.Default,
    };

    private readonly Place _place = new();
    private readonly JsonDoors _doors;

    public DateTimeTests(JsonDoors doors)
    {
        _doors = doors;
        MoveTo(China);
    }

    public static MatrixTheoryData<string, string> SerializerPairs => new(Serializers.Keys, Serializers.Keys);

    public static MatrixTheoryData<string, string> MethodsAndSuffixes =>
        new(["Value", "Optional", "Untyped", "Members", "Library", "Attributed", "Json"], ["", "Z", "+08:00", "-05:00"]);

    public void Dispose() => _place.Dispose();

    [Theory]
    [InlineData("default")]
    [InlineData("own options")]
    public async Task Call_InOneZone_KeepsClockAndKindEverywhere(string serializer)
    {
        await using var host = await RpcTestHost.StartAsync(
            builder => JsonDoors.Serve(builder.Services.AddRpcNet()).AddSerializer(Serializers[serializer]));
        var clock = host.CreateClient<IClockCalendar>();
        var plain = host.CreateClient<IPlainCalendar>();

        foreach (var time in Samples)
        {
            Assert.All(await SendEverywhereAsync(clock, time), arrived => AssertSame(time, arrived));
            Assert.All(await SendEverywhereAsync(plain, time), arrived => AssertSame(time, arrived));
        }

        Assert.True((await clock.Offset(Midnight)).EqualsExact(Midnight));
    }

    [Theory]
    [MemberData(nameof(SerializerPairs))]
    public void PreservedValue_ReadInAnotherZone_KeepsClockAndKind(string writer, string reader) => Assert.All(Samples, time =>
        AssertSame(time, SendToNewYork(time, ClockCalendarContract.ValueMethod.Request, writer, reader)));

    [Theory]
    [MemberData(nameof(SerializerPairs))]
    public void Value_ReadInAnotherZone_KeepsItsKind_AndALocalOneItsInstant(string writer, string reader)
    {
        var marshaller = PlainCalendarContract.ValueMethod.Request;

        Assert.All(
            Samples.Where(static time => time.Kind != DateTimeKind.Local),
            time => AssertSame(time, SendToNewYork(time, marshaller, writer, reader)));
        AssertSame(Midnight.AddHours(-13), SendToNewYork(Midnight, marshaller, writer, reader));
        var first = DateTime.SpecifyKind(DateTime.MinValue, DateTimeKind.Local);
        Assert.Throws<RpcSerializationException>(() => SendToNewYork(first, marshaller, writer, reader));
    }

    /// <summary>Older peers read only a timestamp or, with PreserveDateTime, only a string, as a clock time.</summary>
    [Theory]
    [InlineData(false, DateTimeKind.Utc, "D6FF69A38180", "")]
    [InlineData(false, DateTimeKind.Unspecified, "B3", "2026-03-01T00:00:00")]
    [InlineData(false, DateTimeKind.Local, "C71915", "2026-03-01T00:00:00+08:00")]
    [InlineData(true, DateTimeKind.Utc, "B4", "2026-03-01T00:00:00Z")]
    [InlineData(true, DateTimeKind.Unspecified, "B3", "2026-03-01T00:00:00")]
    [InlineData(true, DateTimeKind.Local, "B9", "2026-03-01T00:00:00+08:00")]
    public void Value_HasTheFormOfTheProtocol(bool isPreserved, DateTimeKind kind, string head, string text)
    {
        var marshaller = isPreserved ? ClockCalendarContract.ValueMethod.Request : PlainCalendarContract.ValueMethod.Request;
        byte[] expected = [.. Convert.FromHexString(head), .. System.Text.Encoding.ASCII.GetBytes(text)];
        var time = DateTime.SpecifyKind(Midnight, kind);

        Assert.All(Serializers.Keys, name => Assert.Equal(expected, Write(time, marshaller, name).ToArray()));
    }

    [Fact]
    public void ConverterOfTheLibrary_WritesItsOwnForm_AndReadsAllOthers()
    {
        var marshaller = PlainCalendarContract.ValueMethod.Request;
        var serializer = new MessagePackRpcSerializer(new MessagePackSerializer().WithHiFiDateTime());
        var own = new ArrayBufferWriter<byte>();

        marshaller.Write(serializer, own, Midnight);

        Assert.Equal(MessagePackType.Array, MessagePackCode.ToMessagePackType(own.WrittenSpan[0]));
        AssertSame(Midnight, marshaller.Read(serializer, own.WrittenMemory));
        Assert.All(Samples, time => AssertSame(time, marshaller.Read(serializer, Write(time, marshaller, "default"))));
    }

    [Fact]
    public void RpcJson_ReadInAnotherZone_KeepsClockAndKind_OnlyInItsContract()
    {
        foreach (var time in Samples)
        {
            var json = SendToNewYork(new(time, [time], Map(time)), ClockCalendarContract.JsonMethod.Request);
            Assert.All(Flatten(json.One, json.Many, json.Map), arrived => AssertSame(time, arrived));
        }

        var converted = SendToNewYork(new(Midnight, [], []), PlainCalendarContract.JsonMethod.Request);
        AssertSame(Midnight.AddHours(-13), converted.One!.Value);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public void RepeatedHour_InTheSameZone_StaysTheSameInstant(int utcHour)
    {
        MoveTo(NewYork);
        var utc = new DateTime(2026, 11, 1, utcHour, 30, 0, DateTimeKind.Utc);

        Assert.All([ClockCalendarContract.ValueMethod.Request, PlainCalendarContract.ValueMethod.Request], marshaller =>
        {
            var arrived = marshaller.Read(MessagePackRpcSerializer.Default, Write(utc.ToLocalTime(), marshaller, "default"));
            Assert.Equal(utc, arrived.ToUniversalTime());
        });
    }

    [Theory]
    [MemberData(nameof(SerializerPairs))]
    public void Value_WithTheOptionOnOneSide_IsRefusedOnlyIfItHasTwoMeanings(string writer, string reader)
    {
        var (clock, plain) = (ClockCalendarContract.ValueMethod.Request, PlainCalendarContract.ValueMethod.Request);
        foreach (var time in Samples)
        {
            AssertSame(time, clock.Read(Serializers[reader], Write(time, plain, writer)));
            AssertSame(time, plain.Read(Serializers[reader], Write(time, clock, writer)));
        }

        var (instant, clockTime) = (Write(Midnight, plain, writer), Write(Midnight, clock, writer));
        MoveTo(NewYork);

        AssertSame(Midnight.AddHours(-13), clock.Read(Serializers[reader], instant));
        var refusal = Assert.Throws<RpcSerializationException>(() => plain.Read(Serializers[reader], clockTime));
        Assert.Contains("PreserveDateTime = true", refusal.Message);
    }

    [Theory]
    [MemberData(nameof(MethodsAndSuffixes))]
    public async Task Json_KeepsClockAndKind(string method, string suffix)
    {
        var answered = suffix is "" or "Z" ? suffix : "+08:00";

        await _doors.AssertAnswerAsync("existing.Clock", method, ValueWith(suffix), ValueWith(answered));
        await _doors.AssertAnswerAsync("existing.Plain", method, ValueWith(answered), ValueWith(answered));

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
    [InlineData("existing.Plain", "2026-03-01T00:00:00+08:00", "2026-03-01T00:00:00+08:00")]
    [InlineData("existing.Plain", "2026-03-01T00:00-05:00", "2026-03-01T13:00:00+08:00")]
    [InlineData("existing.Plain", "2026-03-01T00:00:00.123456700Z", "2026-03-01T00:00:00.1234567Z")]
    [InlineData("existing.Plain", "2026-03-01T00:00:00", "2026-03-01T00:00:00")]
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

        Assert.Equal(CountTimes("existing.Plain"), CountTimes("existing.Clock"));
        Assert.NotEqual(0, CountTimes("existing.Clock"));

        int CountTimes(string service) => document["paths"]![$"/{service}/{method}"]!.ToJsonString().AsSpan().Count("date-time");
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
