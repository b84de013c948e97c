using System.Text.RegularExpressions;

namespace ClusterTutorial.Play;

/// <summary>What has become of the client's tasks.</summary>
internal sealed partial record Tally(int Issued, int Done, int Lost, int IssuedTwice, int DoneTwice, int SentAgain)
{
    public bool IsExact => Lost == 0 && IssuedTwice == 0 && DoneTwice == 0;

    /// <param name="output">The lines of the client and the workers.</param>
    public static Tally Of(IEnumerable<Line> output)
    {
        var text = string.Join('\n', output.Select(static l => l.Text));
        var (issued, done) = (FindIds(Sending(), text), FindIds(Completed(), text));
        var sentAgain = CountRepeated(FindIds(Processing(), text));
        return new(issued.Count, done.Count, issued.Except(done).Count(), CountRepeated(issued), CountRepeated(done), sentAgain);
    }

    private static List<string> FindIds(Regex pattern, string text) => [.. pattern.Matches(text).Select(static m => m.Groups[1].Value)];

    private static int CountRepeated(List<string> ids) => ids.CountBy(static id => id).Count(static c => c.Value > 1);

    [GeneratedRegex(@"Sending task: (task-\d+)")]
    private static partial Regex Sending();

    [GeneratedRegex(@"Task (task-\d+) completed")]
    private static partial Regex Completed();

    [GeneratedRegex(@"Processing task: (task-\d+)")]
    private static partial Regex Processing();
}
