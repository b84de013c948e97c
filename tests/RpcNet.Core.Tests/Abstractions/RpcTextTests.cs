using System.Globalization;
using System.Text;
using System.Text.Json;

namespace RpcNet.Core.Tests.Abstractions;

public sealed class RpcTextTests
{
    [Fact]
    public void ControlAndInvisibleCharacters_BecomeJsonEscapes()
    {
        var all = Enumerable.Range(0, 0x110000).Where(Rune.IsValid)
            .Where(static c => CharUnicodeInfo.GetUnicodeCategory(c) is UnicodeCategory.Control or UnicodeCategory.Format)
            .Except([0x600, 0x601, 0x602, 0x603, 0x604, 0x605, 0x6DD, 0x70F])
            .Concat([0x2028, 0x2029, 0x34F, 0x115F, 0x3164, 0xFE0F, 0xE0100]);
        Assert.All(all.Select(static c => $"a{new Rune(c)}b"), static text =>
        {
            var printable = RpcText.ToPrintable(text);
            Assert.Matches(@"\A[ -~]+\z", printable);
            Assert.Equal(text, JsonElement.Parse($"\"{printable}\"").GetString());
            Assert.Equal(printable, RpcText.ToPrintable(printable));
        });
    }

    [Fact]
    public void LoneSurrogatesAndRunsOfJoiners_AreEscaped()
    {
        Assert.Equal(@"\uDC00a\uD800b\uD800", RpcText.ToPrintable("\uDC00a\uD800b\uD800"));
        Assert.Equal("é\u200D" + @"\u200D\uFE0F", RpcText.ToPrintable("é\u200D\u200D\uFE0F"));
        Assert.Equal(@"🏴\uDB40\uDC67", RpcText.ToPrintable("🏴\U000E0067"));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Zürich 東京 Київ עברית हिन्दी φ")]
    [InlineData("می\u200Cخواهم")]
    [InlineData("👩🏽\u200D💻 ❤\uFE0F\u200D🔥 1\uFE0F\u20E3 🇩🇪 🏴\U000E0067\U000E0062\U000E0077\U000E006C\U000E0073\U000E007F")]
    [InlineData(@"C:\new\tls.key https://[::1]:443/a@b sha256=47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=")]
    [InlineData("-----BEGIN PRIVATE KEY----- was drained by alice")]
    public void OrdinaryText_Stays(string? text) => Assert.Equal(text, RpcText.ToPrintable(text));

    [Theory]
    [InlineData("x", "x…")]
    [InlineData("😀", "😀…")]
    [InlineData("\e", @"\u001B…")]
    public void LongText_IsCutBetweenCharacters(string unit, string end)
    {
        var printable = RpcText.ToPrintable(string.Concat(Enumerable.Repeat(unit, 100_000)));
        Assert.InRange(printable.Length, 4090, 4096);
        Assert.EndsWith(end, printable, StringComparison.Ordinal);
    }
}
