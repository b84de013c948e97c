namespace RpcNet.CallBenchmarks.Outages;

/// <summary>One event for one system. Disposal ends its processes, also after a failure.</summary>
internal interface IOutageRun : IAsyncDisposable
{
    /// <summary>Starts the processes and warms them up.</summary>
    Task PrepareAsync(CancellationToken cancellationToken);

    /// <summary>Causes the event, and returns what the caller saw.</summary>
    Task<OutageRow> MeasureAsync(CancellationToken cancellationToken);
}
