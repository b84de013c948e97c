using System.Collections.Concurrent;

namespace RpcNet.Diagnostics;

/// <summary>Limits the values that a label of a metric takes while the process runs. Thread-safe.</summary>
/// <remarks>
/// With cumulative temporality, OpenTelemetry never frees a series, not even a gauge's. When a metric has 2,000 series,
/// new ones lose all their labels. So a value keeps its place after its server, member or agent has gone.
/// </remarks>
/// <param name="capacity">The number of values that are reported as they are.</param>
internal sealed class LabelLimit(int capacity = LabelLimit.DefaultCapacity)
{
    /// <summary>Stands for all further values, as in OpenTelemetry's conventions.</summary>
    public const string Other = "_OTHER";

    /// <summary>For a metric with one series for each value. It stays below OpenTelemetry's limit.</summary>
    private const int DefaultCapacity = 1900;

    private readonly ConcurrentDictionary<(string Value, string? Scope), byte> _known = new();
    private readonly Lock _gate = new();
    private volatile bool _isFull;

    /// <summary>Returns the value or <see cref="Other"/>. The result for a value never changes.</summary>
    /// <param name="value">The label's value.</param>
    /// <param name="scope">The value of another label, if each combination of the two counts.</param>
    public string Apply(string value, string? scope = null)
    {
        // Read first, because another thread may be adding this value as the last one.
        var wasFull = _isFull;
        if (_known.ContainsKey((value, scope)))
        {
            return value;
        }

        return wasFull ? Other : Add(value, scope);
    }

    private string Add(string value, string? scope)
    {
        lock (_gate)
        {
            if (!_isFull)
            {
                _known[(value, scope)] = 0;
                _isFull = _known.Count == capacity;
            }

            return _known.ContainsKey((value, scope)) ? value : Other;
        }
    }
}
