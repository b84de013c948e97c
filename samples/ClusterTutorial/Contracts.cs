using RpcNet;

namespace ClusterTutorial;

[RpcService("tutorial.v1.Compute")]
public interface ICompute
{
    [RpcMethod(Idempotent = true)]
    ValueTask<ComputeResult> ProcessTaskAsync(
        string taskId, byte[] data, CancellationToken cancellationToken = default);
}

public sealed record ComputeResult(string TaskId, byte[] Result, string WorkerLabel);
