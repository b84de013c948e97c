using RpcNet.Cli.Cluster;

namespace RpcNet.Cli.Tests;

/// <summary>Layouts count the cells of a terminal.</summary>
public sealed class WideLetterTests
{
    public static TheoryData<string, int> Texts => new()
    {
        { "東京第二倉庫", 12 },
        { "Cafe\u0301", 4 },
        { "\U0001F468\u200D\U0001F469\u200D\U0001F467", 2 },
        { "\U0001F1EF\U0001F1F5\u2705", 4 },
        { "\U0001D538", 1 },
    };

    [Theory]
    [MemberData(nameof(Texts))]
    public void Table_WithAnyLetters_AlignsTheNextColumn(string label, int cells)
    {
        var table = new Table("N", "STATE");
        table.Add(label, "alive");
        table.Add("a", "failed");

        Assert.Equal([$"{"N".PadRight(cells)}  STATE", $"{label}  alive", $"{"a".PadRight(cells)}  failed"], table.ToLines(80));
    }

    [Theory]
    [InlineData(18, "東京第二倉庫  a  b")]
    [InlineData(17, "東京第二倉庫  a")]
    public void Table_TooWideInCells_LeavesOutTheLastColumn(int width, string expected)
    {
        var table = new Table("N", "A", "B");
        table.Add("東京第二倉庫", "a", "b");

        Assert.Equal(expected, table.ToLines(width).Last());
    }

    [Theory]
    [MemberData(nameof(Texts))]
    public void Screen_WithAnyLetters_PadsToItsWidth(string text, int cells)
    {
        Assert.Equal([text], Screen.Fit([text], width: cells, height: 5, before: 0));
        Assert.Equal([$"{text}   "], Screen.Fit([text], width: cells + 3, height: 5, before: 0));
    }

    [Fact]
    public void Screen_LineTooWideInCells_WrapsIt() =>
        Assert.Equal(["東京 大阪 ", "  京都    "], Screen.Fit(["東京 大阪 京都"], width: 10, height: 5, before: 0));

    [Theory]
    [InlineData("東京第二倉庫", 7, "東京第…")]
    [InlineData("東京第二倉庫", 8, "東京第… ")]
    [InlineData("e\u0301e\u0301e\u0301e\u0301", 3, "e\u0301e\u0301…")]
    [InlineData("\U0001F1EF\U0001F1F5\U0001F1EF\U0001F1F5a", 4, "\U0001F1EF\U0001F1F5… ")]
    public void Screen_WordTooWideInCells_CutsBetweenLetters(string word, int width, string expected) =>
        Assert.Equal([expected], Screen.Fit([word], width, height: 5, before: 0));
}
