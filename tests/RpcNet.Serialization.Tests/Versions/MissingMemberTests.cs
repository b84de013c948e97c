using MessagePack;
using MessagePack.Formatters;

namespace RpcNet.Serialization.Tests.Versions;

/// <summary>A type with [MessagePackObject] gives a member that an older caller didn't send its declared default.</summary>
public sealed class MissingMemberTests
{
    public static TheoryData<bool> Serializers => [false, true];

    [Theory]
    [MemberData(nameof(Serializers))]
    public void NumberKeys_GetTheirDefaults(bool isOfLibrary)
    {
        Assert.Equal(new Job(7), Read<Job>("[7]", isOfLibrary));
        Assert.Equal(new Job(7, 0), Read<Job>("[7,0]", isOfLibrary));
        Assert.Equal(new JobStruct(7), Read<JobStruct>("[7]", isOfLibrary));
        Assert.Equal([new Job(1), null, new Job(2, 5)], Read<Job?[]>("[[1],null,[2,5]]", isOfLibrary));
        Assert.Equal(new Job(7), Read<IJob>("[0,[7]]", isOfLibrary));
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void NameKeys_GetTheirDefaults(bool isOfLibrary)
    {
        var arrived = Read<NamedJob>("""{"Id":7,"Unknown":[1],"Note":"sent","Child":{"Id":8,"Queue":null}}""", isOfLibrary);

        Assert.Equal(new NamedJob(7) { Note = "sent", Child = new(8, Queue: null) }, arrived);
        Assert.Equal("job 7", arrived.Title);
        Assert.Equal(new KeyedJob(7, 3), Read<KeyedJob>("""{"i":7}""", isOfLibrary));
        Assert.Equal(new KeyedJob(0, 4), Read<KeyedJob>("""{"r":4}""", isOfLibrary));
    }

    [Fact]
    public void ConstructorAndCallback_SeeOnlyTheDefault()
    {
        var arrived = Read<CheckedJob>("[7]", isOfLibrary: false);

        Assert.Equal((7, 3, 3), (arrived.Id, arrived.Retries, arrived.SeenByCallback));
    }

    [Fact]
    public void MemberWithAFormatter_IsStillReadByIt() => Assert.Equal(new PricedJob(12.5m), Read<PricedJob>("[1250]", isOfLibrary: false));

    private static T Read<T>(string json, bool isOfLibrary)
    {
        IRpcSerializer serializer = isOfLibrary ? MessagePackCSharpRpcSerializer.WithRuntimeFormatters() : MessagePackRpcSerializer.Default;
        ReadOnlyMemory<byte> payload = MessagePackSerializer.ConvertFromJson(json);
        var value = serializer.Deserialize<T>(ref payload);
        Assert.True(payload.IsEmpty);
        return value;
    }

    [Union(0, typeof(Job))]
    public interface IJob;

    [MessagePackObject]
    public sealed record Job(
        [property: Key(0)] int Id, [property: Key(1)] int Retries = 3, [property: Key(2)] TimeSpan Delay = default,
        [property: Key(3)] decimal Price = 1.5m, [property: Key(4)] DayOfWeek? Day = DayOfWeek.Friday) : IJob
    {
        [Key(5)]
        public string Queue { get; init; } = "main";
    }

    [MessagePackObject]
    public readonly record struct JobStruct([property: Key(0)] int Id, [property: Key(1)] bool IsActive = true);

    [MessagePackObject(keyAsPropertyName: true)]
    public sealed record NamedJob(int Id, string? Queue = "main")
    {
        public string Title { get; init; } = $"job {Id}";

        public string Note { get; set; } = "none";

        public NamedJob? Child { get; init; }
    }

    [MessagePackObject]
    public sealed record KeyedJob([property: Key("i")] int Id, [property: Key("r")] int Retries = 3);

    [MessagePackObject]
    public sealed class CheckedJob(int id, int retries = 3) : IMessagePackSerializationCallbackReceiver
    {
        [Key(0)]
        public int Id => id;

        [Key(1)]
        public int Retries { get; } = retries > 0 ? retries : throw new ArgumentOutOfRangeException(nameof(retries));

        [IgnoreMember]
        public int SeenByCallback { get; private set; }

        public void OnBeforeSerialize()
        {
        }

        public void OnAfterDeserialize() => SeenByCallback += Retries;
    }

    [MessagePackObject]
    public sealed record PricedJob(
        [property: Key(0), MessagePackFormatter(typeof(Cents))] decimal Price, [property: Key(1)] int Retries = 3);

    public sealed class Cents : IMessagePackFormatter<decimal>
    {
        public void Serialize(ref MessagePackWriter writer, decimal value, MessagePackSerializerOptions options) =>
            writer.Write((long)(value * 100));

        public decimal Deserialize(ref MessagePackReader reader, MessagePackSerializerOptions options) => reader.ReadInt64() / 100m;
    }
}
