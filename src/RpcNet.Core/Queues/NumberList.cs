using Nerdbank.MessagePack;

namespace RpcNet.Queues;

/// <summary>A short MessagePack array of integers.</summary>
internal static class NumberList
{
    public const int MaxCount = 32;

    public static void Write(ref MessagePackWriter writer, long[] numbers)
    {
        writer.WriteArrayHeader(numbers.Length);
        foreach (var number in numbers)
        {
            writer.Write(number);
        }
    }

    public static long[] Read(ref MessagePackReader reader)
    {
        var count = reader.ReadArrayHeader();
        if (count > MaxCount)
        {
            throw new MessagePackSerializationException($"A list has {count} numbers, but the limit is {MaxCount}.");
        }

        var numbers = new long[count];
        for (var i = 0; i < count; i++)
        {
            numbers[i] = reader.ReadInt64();
        }

        return numbers;
    }
}
