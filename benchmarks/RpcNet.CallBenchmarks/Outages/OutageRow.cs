using System.Diagnostics;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>What the caller of one system saw during one event.</summary>
internal sealed record OutageRow(string Scenario, string System, string Engine)
{
    /// <summary>The name of the build that the servers ran; null for this build.</summary>
    public string? ServerBuild { get; init; }

    /// <summary>The protocols of the caller's connections before the event.</summary>
    public string Protocols { get; init; } = "";

    /// <summary>The number of reads and writes.</summary>
    public int Calls { get; init; }

    public int FailedReads { get; init; }

    public int FailedWrites { get; init; }

    public int FailedLongCalls { get; init; }

    public int FailedStreams { get; init; }

    /// <summary>Writes, long calls and streams whose handler began more than once.</summary>
    public int RanTwice { get; init; }

    /// <summary>Reads and writes that took more than a second to succeed or fail.</summary>
    public int SlowCalls { get; init; }

    /// <summary>The longest time that a read or write took to succeed or fail.</summary>
    public double SlowestSeconds { get; init; }

    /// <summary>Whether the event ends with a link's return.</summary>
    public bool HasReturn { get; init; }

    /// <summary>From the link's return to the first answer from a server that was cut off; null if none came.</summary>
    public double? FirstAnswerSeconds { get; init; }

    /// <summary>From the link's return until each server that was cut off has answered; null if one didn't.</summary>
    public double? AllAnswerSeconds { get; init; }

    /// <summary>Whether calls were slow before the event, so that the times say little about the system.</summary>
    public bool IsMachineBusy { get; init; }

    /// <summary>A result that only this event has, as text.</summary>
    public string? Remark { get; init; }

    /// <summary>The messages of the failures with their counts, the most frequent first.</summary>
    public IReadOnlyList<string> Failures { get; init; } = [];

    /// <param name="outage">The event.</param>
    /// <param name="system">The system.</param>
    /// <param name="calls">The caller's calls.</param>
    /// <param name="begun">The ids of the calls that handlers began.</param>
    /// <param name="linkReturned">The timestamp of the link's return, if it returned.</param>
    /// <param name="cutOff">The servers that the caller couldn't reach.</param>
    public static OutageRow Create(
        Outage outage, OutageSystem system, OutageCall[] calls, IEnumerable<long> begun, long? linkReturned, int[] cutOff)
    {
        var shortCalls = calls.Where(static call => call.Kind is CallKind.Read or CallKind.Write).ToList();
        var seconds = shortCalls.Select(static call => Stopwatch.GetElapsedTime(call.Due, call.Ended).TotalSeconds).ToList();
        var failed = calls.Where(static call => call.Failure is not null).ToList();
        var answers = cutOff.Select(FindFirstAnswer).ToList();
        return new(outage.Name, system.Name, system.Engine)
        {
            ServerBuild = system.ServerBuild?.Name,
            Calls = shortCalls.Count,
            FailedReads = failed.Count(static call => call.Kind == CallKind.Read),
            FailedWrites = failed.Count(static call => call.Kind == CallKind.Write),
            FailedLongCalls = failed.Count(static call => call.Kind == CallKind.Long),
            FailedStreams = failed.Count(static call => call.Kind == CallKind.Stream),
            RanTwice = begun.CountBy(static id => id).Count(static runs => runs.Value > 1),
            SlowCalls = seconds.Count(static time => time > 1),
            SlowestSeconds = seconds.Max(),
            HasReturn = linkReturned is not null,
            FirstAnswerSeconds = answers.Min(),
            AllAnswerSeconds = answers.Contains(null) ? null : answers.Max(),
            Failures =
            [
                .. failed.CountBy(static call => call.Failure!)
                    .OrderByDescending(static failure => failure.Value)
                    .Select(static failure => $"{failure.Value} × {failure.Key}"),
            ],
        };

        double? FindFirstAnswer(int server) => shortCalls
            .Where(call => call.Server == server && call.Ended >= linkReturned)
            .Min(call => (double?)Stopwatch.GetElapsedTime(linkReturned!.Value, call.Ended).TotalSeconds);
    }
}
