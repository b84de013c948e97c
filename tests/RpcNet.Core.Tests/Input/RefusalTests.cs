using System.Globalization;
using RpcNet.Input;

namespace RpcNet.Core.Tests.Input;

/// <summary>A text that has no meaning, or two, is refused with the cause.</summary>
public sealed class RefusalTests
{
    [Theory]
    [InlineData("30", "no unit")]
    [InlineData("1,500ms", "ambiguous")]
    [InlineData("5M", "must be a duration")]
    [InlineData("P1M", "must be a duration")]
    [InlineData("P1Y", "must be a duration")]
    [InlineData("1m30", "must be a duration")]
    [InlineData("1s1s", "must be a duration")]
    [InlineData("90:00", "must be a duration")]
    [InlineData("01:90:00", "must be a duration")]
    [InlineData("99999999999999d", "shorter")]
    [InlineData("", "must be a duration")]
    public void Duration(string text, string cause) => Assert.Contains(cause, DurationText.Read(text).Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("4M", "write 4MiB")]
    [InlineData("1,500KB", "ambiguous")]
    [InlineData("4.000", "without a separator")]
    [InlineData("2GB", "to 2147483647")]
    [InlineData("1.5", "whole number")]
    [InlineData("MB", "4MB")]
    public void Size(string text, string cause) => Assert.Contains(cause, SizeText.Read(text).Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("1,500", "write 1500 or 1.500")]
    [InlineData("NaN", "must be a number")]
    [InlineData("1e999", "must be a number")]
    [InlineData("1.234,5", "must be a number")]
    [InlineData("1 2", "must be a number")]
    [InlineData("20%", "must be a number")]
    public void Fraction(string text, string cause) => Assert.Contains(cause, NumberText.ReadFraction(text).Problem, StringComparison.Ordinal);

    [Theory]
    [InlineData("https://h:1/", "write \"h:1\"")]
    [InlineData("tcp://[::1]:1", "write \"[::1]:1\"")]
    [InlineData("https://h", "a host and a port")]
    [InlineData("*:1", "Name a host")]
    [InlineData("h", "port is missing")]
    [InlineData("61000", "host is missing")]
    [InlineData("h:70000", "1 to 65535")]
    [InlineData("h:1/path", "Remove the path")]
    [InlineData("fd00::5:61000", "brackets")]
    [InlineData("192.168.001.010:1", "leading zeros")]
    [InlineData("10.0.5:1", "four")]
    [InlineData("61000:61000", "four")]
    [InlineData("10.0.0.256:1", "0 to 255")]
    [InlineData("$(POD_IP):1", "wasn't replaced")]
    [InlineData("a:1,b:1", "not a list")]
    public void Address(string text, string cause) => Assert.Contains(cause, AddressText.Read(text).Problem, StringComparison.Ordinal);

    /// <summary>No text makes a reader throw, and a text that .NET's parsers read keeps its value.</summary>
    [Fact]
    public void AnyText_IsReadOrRefused() => Habits.Check(random =>
    {
        string[] pieces = ["0", "00", "1", "23", "59", "999999999999999", ":", ":", ".", ",", "-", "e", "s", "P", "T", "MB", "[", "]", "\"", " ", "://", "%", "\0", "\uD800"];
        for (var i = 0; i < 10; i++)
        {
            var text = string.Concat(random.GetItems(pieces, random.Next(8)));
            _ = (SizeText.Read(text), NumberText.ReadFraction(text), ListText.Split(text), AddressText.ReadListener(text), AddressText.ReadHostOrAddress(text));
            var (duration, whole) = (DurationText.Read(text), NumberText.ReadWhole(text));
            if (text.Contains(':', StringComparison.Ordinal) && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var span) && span.Days == 0)
            {
                Assert.Equal((text, span, true), (text, duration.Value, duration.IsValid));
            }

            if (int.TryParse(text, CultureInfo.InvariantCulture, out var number))
            {
                Assert.Equal((text, new Reading<long>(number)), (text, whole));
            }
        }
    });
}
