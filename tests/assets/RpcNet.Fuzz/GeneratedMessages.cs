using System.Buffers;
using System.Collections.Immutable;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Nerdbank.MessagePack;
using PolyType;
using RpcNet.Serialization;

namespace RpcNet.Fuzz;

/// <summary>Gives the messages their generated readers.</summary>
[RpcService("fuzz")]
internal interface IFuzzed
{
    Task SendAsync(Message message, Entity entity, CancellationToken cancellationToken);
}

[DerivedTypeShape(typeof(Circle), Tag = 5)]
[DerivedTypeShape(typeof(Square))]
internal abstract record Figure;

internal sealed record Circle([property: Key(0)] float Radius, [property: Key(2)] string Name) : Figure;

internal sealed record Square(Figure? Inner) : Figure;

/// <summary>A message with the kinds of members that only generated readers handle.</summary>
internal sealed class Entity
{
    private readonly List<Figure> _figures = [new Square(new Circle(1, "a"))];

    public IReadOnlyList<Figure> Figures => _figures;

    public JsonElement Element { get; private set; } = JsonElement.Parse("""{"a":[1.10,2,null,"b",true,0.5]}""");

    public JsonNode? Node { get; init; } = new JsonArray(1);

    public Dictionary<(long, decimal), ImmutableArray<short>> Map { get; set; } = new() { [(1, 2)] = [3] };

    public Stack<IPAddress> Addresses { get; } = new([IPAddress.Loopback]);

    public float[] Vector { get; set; } = [1, 2];

    public int[,] Grid { get; set; } = { { 1, 2 } };
}

internal static class GeneratedMessages
{
    private static readonly MessagePackRpcSerializer Library = new(new MessagePackSerializer());

    /// <summary>The generated reader accepts nothing that the library refuses, and reads the same value.</summary>
    public static void CompareWithLibrary(byte[] input)
    {
        Message value;
        try
        {
            ReadOnlyMemory<byte> payload = input;
            value = MessagePackRpcSerializer.Default.Deserialize<Message>(ref payload);
        }
        catch (RpcSerializationException e) when (e.Message.Length < 600 && !e.Message.Contains('\n', StringComparison.Ordinal))
        {
            return;
        }

        var written = new ArrayBufferWriter<byte>();
        MessagePackRpcSerializer.Default.Serialize(written, value);
        ReadOnlyMemory<byte> again = input;
        var expected = new ArrayBufferWriter<byte>();
        Library.Serialize(expected, Library.Deserialize<Message>(ref again));
        if (!written.WrittenSpan.SequenceEqual(expected.WrittenSpan))
        {
            throw new InvalidOperationException("The generated reader and the library disagree.");
        }
    }
}
