using System.Text;
using Microsoft.Extensions.AI;
using RpcNet.AI.Failures;

namespace RpcNet.AI.Chat;

/// <summary>How a model continues a text that it gets as the assistant's last message.</summary>
internal enum Continuation
{
    /// <summary>It doesn't, or that can't be shown.</summary>
    None,

    /// <summary>From the last letter. It writes white space at the end again. Several servers drop or refuse that white space.</summary>
    AfterLetter,

    /// <summary>From the very end, as models of whole words do.</summary>
    AfterSpace,
}

/// <summary>Finds out by short requests whether a model continues a text, and how many tokens a text has.</summary>
/// <remarks>
/// The model begins the caller's answer at temperature 0. Then it gets the first half of that, and has to write the second half. Each answer has a probe of its
/// own, because the outcome can depend on the options.
/// </remarks>
internal static class ContinuationProbe
{
    private const int Tokens = 12;

    /// <summary>Fewer letters could be equal by chance.</summary>
    private const int MinEvidence = 4;

    /// <exception cref="ModelException">The model has failed for a reason that has nothing to do with the probe.</exception>
    public static async Task<Continuation> RunAsync(ModelRequest request)
    {
        var greedy = request.With(static o => (o.Temperature, o.MaxOutputTokens, o.TopP, o.FrequencyPenalty, o.PresencePenalty) = (0, Tokens, null, null, null));
        var (text, cuts, _) = await SampleAsync(greedy).ConfigureAwait(false);

        // A server may send several tokens at once, even all.
        var cut = cuts.Count > 1 ? cuts[(cuts.Count - 1) / 2] : text.IndexOf(' ', text.Length / 2) is > 0 and var space ? space : text.Length / 2;
        var (start, evidence) = (text[..cut].TrimEnd(), text[cut..].Trim());
        if (start.Length == 0 || evidence.Length < MinEvidence || text.TrimStart().StartsWith(evidence, StringComparison.Ordinal))
        {
            return Continuation.None;
        }

        return await ContinuesAsync(start.Length).ConfigureAwait(false) ? Continuation.AfterLetter
            : start.Length < cut && await ContinuesAsync(cut).ConfigureAwait(false) ? Continuation.AfterSpace
            : Continuation.None;

        async Task<bool> ContinuesAsync(int at)
        {
            var expected = text[at..].TrimEnd();
            var rest = await SampleAsync(
                greedy with { Messages = [.. request.Messages, new(ChatRole.Assistant, text[..at])] },
                isEnough: sample => sample.Length >= expected.Length || !expected.StartsWith(sample, StringComparison.Ordinal)).ConfigureAwait(false);
            return rest.Text.StartsWith(expected, StringComparison.Ordinal);
        }
    }

    /// <summary>Returns how many tokens a text has, or null if the model doesn't report the length of its prompts.</summary>
    /// <param name="text">The text.</param>
    /// <param name="requestWith">Returns the request that continues an answer.</param>
    /// <exception cref="ModelException">The model has failed for a reason that has nothing to do with the probe.</exception>
    public static async Task<long?> CountTokensAsync(string text, Func<ChatMessage, ModelRequest?> requestWith)
    {
        return await CountAsync("").ConfigureAwait(false) is { } without && await CountAsync(text).ConfigureAwait(false) - without is > 0 and var tokens ? tokens : null;

        // Both prompts have an answer, so they have the same template. The symbols are too rare to share a token with their neighbours.
        async Task<long?> CountAsync(string middle) => requestWith(new(ChatRole.Assistant, $"\u235F{middle}\u237E")) is { } request
            ? (await SampleAsync(request.With(static o => o.MaxOutputTokens = 1)).ConfigureAwait(false)).InputTokens
            : null;
    }

    /// <summary>Whether a model may have failed because it doesn't take an assistant's message at the end.</summary>
    public static bool IsRefusal(Exception exception) =>
        exception is ModelException { MayBeTheRequest: true } or RpcFaultException { Status: RpcStatusCode.InvalidArgument };

    /// <summary>Reads the text that an answer begins with, and where its updates end. It stops at anything else, so no function runs.</summary>
    private static async Task<(string Text, List<int> Cuts, long? InputTokens)> SampleAsync(ModelRequest request, Func<string, bool>? isEnough = null)
    {
        var (text, cuts, inputTokens) = (new StringBuilder(), new List<int>(), (long?)null);
        try
        {
            await foreach (var update in request.StreamAsync().ConfigureAwait(false))
            {
                inputTokens = update.Contents.OfType<UsageContent>().Max(static u => u.Details.InputTokenCount) ?? inputTokens;
                if (update.Contents.Any(static c => c is not TextContent && AnswerReplay.HasSubstance(c)) || (cuts.Count == Tokens && update.Text.Length > 0))
                {
                    break;
                }

                if (update.Text is { Length: > 0 } letters)
                {
                    cuts.Add(text.Append(letters).Length);
                    if (isEnough?.Invoke(text.ToString()) == true)
                    {
                        break;
                    }
                }
            }
        }
        catch (Exception e) when (IsRefusal(e))
        {
            return ("", [], null);
        }

        return (text.ToString(), cuts, inputTokens);
    }
}
