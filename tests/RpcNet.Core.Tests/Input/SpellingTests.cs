using System.Net;
using System.Xml;
using RpcNet.Balancing;
using RpcNet.Input;

namespace RpcNet.Core.Tests.Input;

/// <summary>Every usual spelling of a value gives that value.</summary>
public sealed class SpellingTests
{
    [Fact]
    public void Duration_AnySpelling_IsRead() => Habits.Check(random =>
    {
        var value = TimeSpan.FromMilliseconds(random.Pick(1L, 500, 1000, 60_000, 3_600_000) * random.Next(1, 200));
        var (hours, space) = ((long)value.TotalHours, random.Pick("", " "));
        var text = random.Pick(
            value.Invariant("c"),
            value.Invariant("G"),
            XmlConvert.ToString(value),
            $"{hours:00}:{value:mm\\:ss}{random.Pick('.', ',')}{value:fff}",
            $"{value.TotalMilliseconds.Invariant()}{space}{random.Pick("ms", "MS", "milliseconds")}",
            $"{value.TotalSeconds.Invariant()}{space}{random.Pick("s", "S", "sec", "Seconds")}",
            $"{hours}h{space}{value.Minutes}{random.Pick("m", "min")}{space}{value.Seconds}s{space}{value.Milliseconds}ms");

        Assert.Equal((text, new Reading<TimeSpan>(value)), (text, DurationText.Read(random.Surround(text))));
    });

    [Theory]
    [InlineData("24:00:00", 86_400)]
    [InlineData("00:00:90", 90)]
    [InlineData("00:90:00", 5400)]
    [InlineData("1.00:00", 86_400)]
    [InlineData("1,5s", 1.5)]
    [InlineData("0", 0)]
    [InlineData("-00:00:00.001", -0.001)]
    public void Duration_UnusualButClear_IsRead(string text, double seconds) => Assert.Equal(new(TimeSpan.FromSeconds(seconds)), DurationText.Read(text));

    [Fact]
    public void Duration_TwoParts_IsHoursAndMinutesWithWarning()
    {
        var read = DurationText.Read("00:30");

        Assert.Equal(TimeSpan.FromMinutes(30), read.Value);
        Assert.Contains("\"00:00:30\"", read.Warning, StringComparison.Ordinal);
    }

    [Fact]
    public void Duration_NumberWhereUnitIsKnown_HasThatUnit() => Assert.Equal(new(TimeSpan.FromSeconds(2.5)), DurationText.Read("2.5", TimeSpan.FromSeconds(1)));

    [Fact]
    public void Size_AnySpelling_IsRead() => Habits.Check(random =>
    {
        var megabytes = random.Next(1, 2000);
        var (value, space) = ((long)megabytes << 20, random.Pick("", " "));
        var text = random.Pick(
            value.Invariant(),
            value.Invariant("N0"),
            value.Invariant("N0").Replace(',', '_'),
            ((double)value).Invariant("0.##########e+00"),
            $"{value}.0",
            $"{value}{space}{random.Pick("B", "bytes")}",
            $"{megabytes * 1024}{space}{random.Pick("KB", "kB", "KiB", "Ki")}",
            $"{megabytes}{space}{random.Pick("MB", "mb", "MiB", "Mi")}",
            $"{(megabytes / 1024m).Invariant()}{space}{random.Pick("GB", "Gi")}");

        Assert.Equal((text, new Reading<long>(value)), (text, SizeText.Read(random.Surround(text))));
    });

    [Fact]
    public void Number_AnySpelling_IsRead() => Habits.Check(random =>
    {
        var (fraction, whole) = (random.Next(-9999, 9999) / 100.0, random.Next(int.MinValue, int.MaxValue) >> random.Next(30));
        var fractionText = random.Pick(fraction.Invariant(), fraction.Invariant().Replace('.', ','), fraction.Invariant("e"));
        var wholeText = random.Pick(whole.Invariant(), whole.Invariant("F1"), whole.Invariant("e10"), whole.Invariant("N0").Replace(',', '_'));

        Assert.Equal((fractionText, new Reading<double>(fraction)), (fractionText, NumberText.ReadFraction(random.Surround(fractionText))));
        Assert.Equal((wholeText, new Reading<long>(whole)), (wholeText, NumberText.ReadWhole(random.Surround(wholeText))));
    });

    [Fact]
    public void Choice_AnySpelling_IsRead() => Habits.Check(random =>
    {
        Assert.Equal(new(true), ChoiceText.ReadBoolean(random.Surround(random.Pick("true", "True", "YES", "on", "1"))));
        Assert.Equal(new(false), ChoiceText.ReadBoolean(random.Surround(random.Pick("false", "FALSE", "no", "Off", "0"))));
        Assert.Equal(
            LoadBalancingStrategy.RoundRobin,
            ChoiceText.ReadEnum(typeof(LoadBalancingStrategy), random.Surround(random.Pick("RoundRobin", "round-robin", "ROUND_ROBIN", "round robin"))).Value);
    });

    [Fact]
    public void ListOfAddresses_AnySpelling_IsRead() => Habits.Check(random =>
    {
        (string Text, EndPoint Value)[] known =
        [
            ("a:1", new DnsEndPoint("a", 1)),
            ("my_worker.example.:65535", new DnsEndPoint("my_worker.example.", 65_535)),
            ("10.0.0.5:61000", IPEndPoint.Parse("10.0.0.5:61000")),
            ("[10.0.0.5]:61000", IPEndPoint.Parse("10.0.0.5:61000")),
            ("127.000.000.001:2", IPEndPoint.Parse("127.0.0.1:2")),
            ("[fd00::5]:61000", IPEndPoint.Parse("[fd00::5]:61000")),
        ];
        var items = random.GetItems(known, random.Next(1, 4));
        var texts = items.Select(static i => i.Text).ToList();
        var text = random.Pick(
            random.Surround(string.Join(random.Pick(",", ", ", ";", " ", "\r\n"), texts) + random.Pick("", ",")),
            $"[{string.Join(' ', texts)}]",
            $"[{string.Join(", ", texts.Select(static t => $"\"{t}\""))}]\n");

        Assert.Equal(items.Select(static i => i.Value), ListText.Split(text).Select(item => AddressText.Read(random.Surround(item)).Value));
    });

    [Theory]
    [InlineData("*:1")]
    [InlineData("+:1")]
    [InlineData(":1")]
    public void Listener_Wildcard_IsAnyHost(string text) => Assert.Equal(new DnsEndPoint(AddressText.AnyHost, 1), AddressText.ReadListener(text).Value);

    [Theory]
    [InlineData("10.0.0.5", "10.0.0.5:0")]
    [InlineData("fd00::5", "[fd00::5]:0")]
    [InlineData("[fd00::5]", "[fd00::5]:0")]
    [InlineData("w1.example", "w1.example:0")]
    [InlineData("w1.example:7", "w1.example:7")]
    public void HostOrAddress_WithoutPort_HasPortZero(string text, string expected) =>
        Assert.Equal(expected, RpcNet.Resolvers.HostPort.Format(AddressText.ReadHostOrAddress(text).Value));
}
