using System.Numerics;
using System.Runtime.InteropServices;

namespace RpcNet.Messages;

/// <summary>Hash codes that a sender can't make collide. They use the keyed function with which .NET hashes strings.</summary>
internal static class KeyedHash
{
    public static int Of<T>(T value)
        where T : unmanaged => string.GetHashCode(MemoryMarshal.Cast<T, char>(new ReadOnlySpan<T>(in value)));

    /// <summary>0.0 equals -0.0, and each NaN equals the others.</summary>
    public static int OfDouble(double value) => Of(value == 0 ? 0 : double.IsNaN(value) ? double.NaN : value);

    /// <summary>Its own hash code has a seed, but some numbers collide with every seed.</summary>
    public static int OfBigInteger(BigInteger value)
    {
        const int MaxOnStack = 64;
        var length = (value.GetByteCount() + 1) / sizeof(char);
        var chars = length <= MaxOnStack ? stackalloc char[length] : new char[length];
        chars.Clear();
        value.TryWriteBytes(MemoryMarshal.AsBytes(chars), out _);
        return string.GetHashCode(chars);
    }

    /// <summary>1.0 equals 1.00.</summary>
    public static int OfDecimal(decimal value)
    {
        while (value.Scale > 0 && decimal.Round(value, value.Scale - 1) is var shorter && shorter == value)
        {
            value = shorter;
        }

        return Of(value == 0 ? 0m : value);
    }
}
