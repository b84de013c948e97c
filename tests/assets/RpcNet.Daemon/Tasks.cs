using Microsoft.Extensions.Logging;

namespace RpcNet.Daemon;

[RpcService("test.v1.Tasks")]
internal interface ITasks
{
    [RpcMethod(Idempotent = true)]
    Task ProcessAsync(int number, CancellationToken cancellationToken = default);
}

internal sealed class Tasks(ILogger<Tasks> logger) : ITasks
{
    public Task ProcessAsync(int number, CancellationToken cancellationToken)
    {
        logger.LogInformation("Processing task {Number}", number);
        return Task.Delay(TimeSpan.FromMilliseconds(100), cancellationToken);
    }
}
