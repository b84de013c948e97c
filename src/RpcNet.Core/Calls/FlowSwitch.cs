namespace RpcNet;

/// <summary>Gives the current thread other ambient state until it's disposed. The code in between must not await.</summary>
internal readonly ref struct FlowSwitch
{
    private readonly ExecutionContext? _outer;
    private readonly bool _wasSuppressed;

    private FlowSwitch(ExecutionContext? outer, bool wasSuppressed)
    {
        _outer = outer;
        _wasSuppressed = wasSuppressed;
    }

    /// <param name="flow">Null keeps the current state.</param>
    public static FlowSwitch To(ExecutionContext? flow)
    {
        if (flow is null)
        {
            return default;
        }

        // A suppressed flow can't be captured.
        var isSuppressed = ExecutionContext.IsFlowSuppressed();
        if (isSuppressed)
        {
            ExecutionContext.RestoreFlow();
        }

        var outer = ExecutionContext.Capture();
        ExecutionContext.Restore(flow);
        return new FlowSwitch(outer, isSuppressed);
    }

    public void Dispose()
    {
        if (_outer is not null)
        {
            ExecutionContext.Restore(_outer);
        }

        if (_wasSuppressed)
        {
            ExecutionContext.SuppressFlow();
        }
    }
}
