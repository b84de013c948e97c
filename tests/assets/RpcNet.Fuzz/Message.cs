using MessagePack;
using PolyType;

namespace RpcNet.Fuzz;

/// <summary>A message with the kinds of members that contracts have.</summary>
[GenerateShape]
[MessagePackObject(keyAsPropertyName: true)]
public partial record Message
{
    public string? Text { get; set; }

    public int Number { get; set; }

    public byte[]? Bytes { get; set; }

    public decimal Price { get; set; }

    public double? Rate { get; set; }

    public Guid Id { get; set; }

    public DateTime At { get; set; }

    public DateTimeOffset Since { get; set; }

    public TimeSpan Took { get; set; }

    public DateOnly Day { get; set; }

    public DayOfWeek Kind { get; set; }

    public List<Message>? Children { get; set; }

    public Dictionary<string, int>? Map { get; set; }

    public HashSet<long>? Set { get; set; }
}
