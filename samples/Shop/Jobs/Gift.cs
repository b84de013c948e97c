using System.Text.Json;
using System.Text.Json.Serialization;
using Quartz;
using Shop.Contracts;

namespace Shop.Jobs;

/// <summary>What a job has to do, and how it ended.</summary>
public sealed record Gift(Guid OrderId, NewOrder Order, GiftState State = GiftState.Pending, string? Error = null)
{
    private const string Key = "gift";

    internal static Gift Read(JobDataMap data) => JsonSerializer.Deserialize<Gift>(data.GetString(Key)!)!;

    internal void Write(JobDataMap data) => data[Key] = JsonSerializer.Serialize(this);
}

[JsonConverter(typeof(JsonStringEnumConverter<GiftState>))]
public enum GiftState
{
    /// <summary>The job is waiting or running.</summary>
    Pending,

    /// <summary>The order is stored.</summary>
    Done,

    /// <summary>A worker refused the order, for example because the product is sold out.</summary>
    Refused,

    /// <summary>The last retry failed. The reservation, or even the order, may exist.</summary>
    Abandoned,
}
