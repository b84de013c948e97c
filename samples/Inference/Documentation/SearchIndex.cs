using System.Diagnostics;
using Microsoft.Extensions.AI;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RpcNet;

namespace Inference.Documentation;

/// <summary>A paragraph that was found, and how well it fits: 1 is the best.</summary>
internal sealed record Finding(Paragraph Paragraph, float Score);

/// <summary>Finds paragraphs by their meaning. The workers compute the vectors.</summary>
internal sealed class SearchIndex(
    Library library, WorkerProcesses workers, IEmbeddingGenerator<string, Embedding<float>> embeddings, ILogger<SearchIndex> logger) : BackgroundService
{
    private Embedding<float>[] _vectors = [];

    public bool IsReady => _vectors.Length > 0;

    /// <summary>Returns nothing until the index is ready.</summary>
    public async Task<IReadOnlyList<Finding>> SearchAsync(string text, int count, CancellationToken cancellationToken)
    {
        if (!IsReady)
        {
            return [];
        }

        var wanted = await embeddings.GenerateVectorAsync(text, cancellationToken: cancellationToken);
        return [.. _vectors.Zip(library.Paragraphs, (vector, paragraph) => new Finding(paragraph, Similarity(vector.Vector.Span, wanted.Span)))
            .OrderByDescending(static f => f.Score).Take(count)];
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await workers.WaitAsync(stoppingToken);
        while (!IsReady)
        {
            try
            {
                var started = Stopwatch.GetTimestamp();
                _vectors = [.. await embeddings.GenerateAsync(library.Paragraphs.Select(static p => $"{p.Title}. {p.Text}"), cancellationToken: stoppingToken)];
                logger.LogInformation(
                    "🔎 The workers have read {Count} paragraphs in {Seconds:0.0} seconds", _vectors.Length, Stopwatch.GetElapsedTime(started).TotalSeconds);
            }
            catch (RpcFaultException e)
            {
                logger.LogWarning("The index isn't complete: {Message}", RpcText.ToPrintable(e.Message));
                await Task.Delay(1000, stoppingToken);
            }
        }
    }

    /// <summary>The cosine of the angle: the vectors have the length 1.</summary>
    private static float Similarity(ReadOnlySpan<float> first, ReadOnlySpan<float> second)
    {
        var sum = 0f;
        for (var i = 0; i < first.Length; i++)
        {
            sum += first[i] * second[i];
        }

        return sum;
    }
}
