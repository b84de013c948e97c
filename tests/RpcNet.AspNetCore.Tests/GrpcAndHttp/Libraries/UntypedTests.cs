using System.Collections;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Mvc;

namespace AspNetCore.Tests.GrpcAndHttp.Libraries;

public sealed class UntypedTests
{
    [Fact]
    public void Scalars_AloneAndInCollections_KeepTheirTypes()
    {
        object[] scalars =
        [
            true, 'a', (sbyte)-1, (byte)1, (short)1, (ushort)1, 1, 1U, 1L, ulong.MaxValue, Int128.MinValue, UInt128.One, BigInteger.One,
            Half.One, 1f, 1d, 1.10m, new Rune('a'), "a", DateTime.UnixEpoch, DateTimeOffset.UnixEpoch, DateOnly.MaxValue, TimeOnly.MaxValue,
            TimeSpan.MinValue, Guid.AllBitsSet, new Uri("urn:a"), new Version(1, 2), new byte[] { 1 }, new(),
            JsonElement.Parse("null"), JsonElement.Parse("[1.10]"), new JsonObject { ["a"] = 1 }, new JsonArray(1),
        ];
        var once = scalars.SelectMany(Wrap).ToList();
        object?[] all =
        [
            null, .. scalars, .. once, .. once.SelectMany(Wrap),
            new Dictionary<object, object?> { [1] = null, [1L] = 2 }, new Dictionary<Guid, string?> { [Guid.Empty] = null },
        ];
        Assert.All(all.Append(all), value => Assert.All(Wire.Copies(value), copy => Assert.Equal(Show(value), Show(copy))));
    }

    [Fact]
    public void OtherValues_FailAtTheSenderWithTheirPath()
    {
        List<object> cycle = [];
        cycle.Add(cycle);
        object[] others = [new { A = 1 }, DayOfWeek.Monday, new Waybill(1), new HashSet<int>(), new[] { DayOfWeek.Monday }, cycle];
        Assert.All(others, value => Wire.AssertNotSent(new ProblemDetails { Extensions = { ["a"] = value } }, "ProblemDetails.Extensions"));
    }

    [Fact]
    public void Payload_ThatIsInvalid_IsRefused()
    {
        byte[] level = [0x92, 0xAB, .. "list Object"u8, 0x91];
        Wire.AssertNotRead<object>([.. Enumerable.Repeat(level, 1000).SelectMany(static b => b), 0], "depth");
        Wire.AssertNotRead<object>([0x92, 0xAC, .. "System.Int64"u8, 1], "kinds");
        Wire.AssertNotRead<object>([0x92, 0xA6, .. "Object"u8, 1], "kinds");
        Wire.AssertNotRead<object>([.. level[..^1], 0xDD, 0x7F, 0, 0, 0], "ends too early");
    }

    [Fact]
    public void Keys_ThatCollide_GetOtherHashCodes()
    {
        var sent = Enumerable.Range(0, 10).ToDictionary(static object (i) => ((long)i << 32) | (uint)i, static _ => "");
        var received = (Dictionary<object, string>)Wire.Read<object>(Wire.Write<object>(sent));
        Assert.True(received.Keys.DistinctBy(received.Comparer.GetHashCode).Count() > 5);
    }

    private static object[] Wrap(object item)
    {
        var array = Array.CreateInstance(item.GetType(), 1);
        array.SetValue(item, 0);
        var map = (IDictionary)Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(typeof(string), item.GetType()))!;
        map["a"] = item;
        var list = (IList)Activator.CreateInstance(typeof(List<>).MakeGenericType(item.GetType()))!;
        list.Add(item);
        return [array, list, map];
    }

    private static string Show(object? value) => $"{value?.GetType()} " + value switch
    {
        IDictionary map => Show(map.Keys) + Show(map.Values),
        ICollection items => string.Join(", ", items.Cast<object>().Select(Show)),
        _ => value,
    };
}
