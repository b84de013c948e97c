using System.Buffers;
using System.Numerics;
using System.Text;
using Nerdbank.MessagePack;
using PolyType;
using PolyType.Abstractions;
using RpcNet.Messages;

namespace RpcNet.Core.Tests.Messages;

/// <summary>The codec of each built-in type agrees with Nerdbank.MessagePack on what it writes, reads and refuses.</summary>
[Tier(Tier.CI)]
public sealed class BuiltInCodecsTests
{
    private static readonly MessagePackSerializer Library = new MessagePackSerializer().WithAssumedDateTimeKind(DateTimeKind.Utc);

    private static readonly Dictionary<string, Type> Types = typeof(BuiltInShapes).GetInterfaces()
        .Where(static i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IShapeable<>))
        .Select(static i => i.GenericTypeArguments[0])
        .ToDictionary(static type => type.ToString());

    private static readonly List<byte[]> Payloads = [.. Scalars(), .. Collections()];

    public static TheoryData<string> Names => [.. Types.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Codec_ForEveryPayload_AgreesWithTheLibrary(string type) =>
        BuiltInShapes.GeneratedTypeShapeProvider.GetTypeShape(Types[type])!.Invoke(new Comparison());

    private static IEnumerable<byte[]> Scalars()
    {
        BigInteger[] limits = [.. new[] { 0, 5, 7, 8, 15, 16, 20, 21, 31, 32, 61, 62, 63, 64, 127, 128, 200 }.Select(Power)];
        var numbers = limits.SelectMany(static n => new[] { n - 1, n, -n, -n - 1 }).ToList();
        string[] texts = ["", "a", "é😀", "1.2.3", "1.50", "-7e2", "1x", new('9', 29), "0." + new string('1', 30), "https://x/a%20b", "http://"];
        var random = new Random(51);
        byte[][] blocks =
        [
            [], [1], [0x80], new byte[15], new byte[16], new byte[17], [.. Enumerable.Repeat((byte)0xff, 16)],
            [0, 0, 28, 0x80, .. random.GetItems<byte>([1, 200], 12)], [0, 0, 29, 0, .. new byte[12]], random.GetItems<byte>([0, 9, 250], 16),
        ];
        return
        [
            [0xc0], [0xc1], [0xc2], [0xc3], [0x80], [0xd3, .. new byte[8]], [0xcf, .. new byte[8]], [0xd0, 5],
            .. numbers.Select(Pack),
            .. numbers.Where(static n => n >= Int128.MinValue && n <= Int128.MaxValue).Select(static n => Pack((Int128)n)),
            .. numbers.Where(static n => n >= 0 && n <= UInt128.MaxValue).Select(static n => Pack((UInt128)n)),
            .. new[] { 0, -0.0, 1.5, 65504, 1e300, double.NaN }.SelectMany(static n => new[] { Pack(n), Pack((float)n) }),
            .. texts.Select(Pack),
            .. blocks.Select(Pack),
            .. from block in blocks from type in Enumerable.Range(2, 6) select (byte[])[0xc7, (byte)block.Length, (byte)type, .. block],
            Pack(DateTime.UnixEpoch), Pack(DateTime.MaxValue), Pack(DateTime.MinValue), Pack(new Rune(0x1F600)), Pack(0xD800),
            Pack(decimal.MinValue), Pack(DateOnly.MaxValue), Pack(TimeOnly.MaxValue),
        ];
    }

    private static IEnumerable<byte[]> Collections()
    {
        var time = Pack(DateTime.UnixEpoch);
        return
        [
            [0x90], [0xdc, 0, 2, .. time, 60], [0x93, .. time, 0, 0], [0x91, .. time], [0xdd, 0x7f, 0, 0, 0],
            .. Scalars().Select(static item => (byte[])[0x91, .. item]),
            .. Scalars().Select(item => (byte[])[0x92, .. time, .. item]),
            .. Scalars().Select(static item => (byte[])[0x81, 0xa1, (byte)'k', .. item]),
        ];
    }

    private static BigInteger Power(int bits) => BigInteger.One << bits;

    private static byte[] Pack<T>(T value) => Library.Serialize(value, RpcShapes.Find<T>()!);

    private sealed class Comparison : ITypeShapeFunc
    {
        public object? Invoke<T>(ITypeShape<T> typeShape, object? state = null)
        {
            var codec = BuiltInCodecs.Find<T>();
            Assert.NotNull(codec);
            var (accepted, differences) = (0, new List<string>());
            foreach (var payload in Payloads.Concat(Payloads.Select(static p => p[..^1])))
            {
                var expected = Outcome(() => Pack(Library.Deserialize(payload, typeShape)));
                var actual = Outcome(() => Pack(Read(codec, payload)));
                accepted += expected is null ? 0 : 1;

                // The library writes arrays of numbers with a fixed width, so only scalars must have the same bytes.
                var written = actual is null ? null : Outcome(() => typeof(T).IsArray && typeof(T) != typeof(byte[])
                    ? Pack(Library.Deserialize(Write(codec, Read(codec, payload)), typeShape))
                    : Write(codec, Read(codec, payload)));
                if (actual != expected || written != expected)
                {
                    differences.Add($"{Convert.ToHexString(payload)}: expected {expected}, read {actual}, wrote {written}");
                }
            }

            Assert.True(differences.Count == 0, string.Join('\n', differences.Take(12)));
            Assert.NotEqual(0, accepted);
            return null;
        }

        private static string? Outcome(Func<byte[]> attempt)
        {
            try
            {
                return Convert.ToHexString(attempt());
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                return null;
            }
        }

        private static T Read<T>(MessageCodec<T> codec, byte[] payload)
        {
            var reader = new MessageReader(payload);
            return codec.Read(ref reader);
        }

        private static byte[] Write<T>(MessageCodec<T> codec, T value)
        {
            var buffer = new ArrayBufferWriter<byte>();
            var writer = new MessageWriter(buffer);
            codec.Write(ref writer, value);
            writer.Flush();
            return buffer.WrittenSpan.ToArray();
        }
    }
}
