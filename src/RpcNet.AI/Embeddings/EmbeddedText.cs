using Microsoft.Extensions.AI;

namespace RpcNet.AI.Embeddings;

/// <summary>One text's part of the result of a batch.</summary>
/// <param name="Embedding">The vector.</param>
/// <param name="Usage">The text's share of the batch's usage.</param>
/// <param name="Properties">The additional properties of the batch.</param>
internal sealed record EmbeddedText(Embedding<float> Embedding, UsageDetails? Usage, AdditionalPropertiesDictionary? Properties)
{
    /// <summary>Models count only whole batches, so each text gets a share by its length. The shares add up to the batch's counts.</summary>
    public static EmbeddedText[] Split(GeneratedEmbeddings<Embedding<float>> batch, string[] texts)
    {
        var results = new EmbeddedText[texts.Length];
        var (total, before) = (texts.Sum(Weight), 0L);
        for (var i = 0; i < texts.Length; i++)
        {
            var (from, to) = (before, before += Weight(texts[i]));
            results[i] = new(batch[i], batch.Usage is { } usage ? Map(usage, count => (count * to / total) - (count * from / total)) : null, batch.AdditionalProperties);
        }

        return results;

        static long Weight(string? text) => (text?.Length ?? 0) + 1;
    }

    /// <summary>Returns null if there's no usage at all.</summary>
    public static UsageDetails? Sum(IEnumerable<UsageDetails?> usages)
    {
        UsageDetails? sum = null;
        foreach (var usage in usages.OfType<UsageDetails>())
        {
            (sum ??= new UsageDetails()).Add(usage);
        }

        return sum;
    }

    private static UsageDetails Map(UsageDetails usage, Func<long?, long?> share) => new()
    {
        InputTokenCount = share(usage.InputTokenCount),
        OutputTokenCount = share(usage.OutputTokenCount),
        TotalTokenCount = share(usage.TotalTokenCount),
        CachedInputTokenCount = share(usage.CachedInputTokenCount),
        ReasoningTokenCount = share(usage.ReasoningTokenCount),
        AdditionalCounts = usage.AdditionalCounts is { } counts ? new(counts.Select(c => KeyValuePair.Create(c.Key, share(c.Value)!.Value))) : null,
    };
}
