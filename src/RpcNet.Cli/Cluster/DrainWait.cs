using System.CommandLine;
using RpcNet.Cli.Commands;
using RpcNet.Hosting.Admin;
using RpcNet.Input;

namespace RpcNet.Cli.Cluster;

/// <summary><c>rpcnet drain --wait</c>.</summary>
internal sealed class DrainWait
{
    private static readonly TimeSpan DefaultLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan MaxLimit = TimeSpan.FromDays(7);

    private readonly Option<bool> _wait = new("--wait")
    {
        Description = "Waits until the member's calls have ended. The exit code is 68 if they don't end in time.",
        Arity = ArgumentArity.Zero,
    };

    private readonly Option<string?> _limit = new("--wait-timeout")
    {
        Description = "How long to wait, such as 30s or 10min. Implies --wait. Default: 5min.",
        HelpName = "DURATION",
    };

    public Option[] Options => [_wait, _limit];

    /// <summary>Waits for a drained member. Returns the exit code, and a sentence without a full stop.</summary>
    public static async Task<(int Code, string Text)> WaitAsync(ClusterClient client, string id, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(limit, TimeProvider.System);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var progress = new DrainProgress(id);
        try
        {
            // With traffic, there's a message each time that the members have been asked.
            await foreach (var view in client.FollowAsync(new WatchRequest { Traffic = true }, ended.Token).ConfigureAwait(false))
            {
                if (progress.Next(view) is var (hasEnded, text))
                {
                    return (hasEnded ? ExitCodes.Ok : ExitCodes.Failed, text);
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The time is over.
        }

        return (ExitCodes.Of(RpcStatusCode.DeadlineExceeded), $"{progress.Remaining}. The time to wait is over, and the member stays drained");
    }

    /// <summary>Returns how long to wait; null for not at all.</summary>
    /// <exception cref="UsageException">The limit isn't a duration in the range.</exception>
    public TimeSpan? ReadLimit(ParseResult result)
    {
        if (result.GetValue(_limit) is not { } text)
        {
            return result.GetValue(_wait) ? DefaultLimit : null;
        }

        var limit = DurationText.Read(text, bareUnit: TimeSpan.FromSeconds(1));

        // "00:30" could be 30 seconds or 30 minutes.
        var problem = limit.Problem ?? limit.Warning ?? (limit.Value > TimeSpan.Zero && limit.Value <= MaxLimit ? null : "must be more than 0 and at most 7 days");
        return problem is null ? limit.Value : throw new UsageException($"{_limit.Name} '{text}' {problem}.");
    }
}
