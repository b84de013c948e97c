namespace RpcNet.Hosting.Health;

/// <summary>Decides from a health check's results whether the check counts as failing. Not thread-safe.</summary>
/// <remarks>
/// A check that fails again soon after it has recovered is flapping. It counts as failing until it's steady, so that
/// calls and their keys don't move back and forth.
/// </remarks>
internal sealed class CheckHistory
{
    /// <summary>The consecutive passes after which a check is steady. Kubernetes takes as many results to believe a probe.</summary>
    private const int SteadyPasses = 3;

    private int _passes = SteadyPasses;
    private bool _isFlapping;

    public bool IsFailing => _passes == 0 || _isFlapping;

    public void Add(bool hasFailed)
    {
        if (hasFailed)
        {
            _isFlapping |= _passes is > 0 and < SteadyPasses;
            _passes = 0;
            return;
        }

        _passes = Math.Min(_passes + 1, SteadyPasses);
        if (_passes == SteadyPasses)
        {
            _isFlapping = false;
        }
    }
}
