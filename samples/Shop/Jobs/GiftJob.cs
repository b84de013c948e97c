using Quartz;
using RpcNet;
using Shop.Contracts;

namespace Shop.Jobs;

/// <summary>Calls a worker as the job's customer. If it throws, Quartz runs it again later.</summary>
/// <remarks>Stored jobs refer to this class by its full name, so don't rename or move it.</remarks>
[DisallowConcurrentExecution]
[PersistJobDataAfterExecution]
internal sealed class GiftJob(IGifts gifts, ILogger<GiftJob> logger) : IJob
{
    /// <summary>Covers the wait for a worker, the wait for a slot, and the work.</summary>
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromHours(1);

    public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken)
    {
        var data = context.JobDetail.JobDataMap;
        var gift = Gift.Read(data);
        logger.LogInformation("Starting attempt {Attempt} of {OrderId}", context.RetryAttempt + 1, gift.OrderId);
        try
        {
            var options = new RpcCallOptions { WaitForReady = true, Timeout = AttemptTimeout };
            await gifts.WithCallOptions(options).WithUser(StoredUser.Read(data))
                .WrapAsync(gift.OrderId, gift.Order, cancellationToken);
            gift = gift with { State = GiftState.Done };
        }
        catch (Exception error) when (IsRefusal(error))
        {
            gift = gift with { State = GiftState.Refused, Error = error.Message };
        }
        catch (Exception error) when (IsLastAttempt(context) && !IsShutdown(error, cancellationToken))
        {
            logger.LogError(error, "Gave up on {OrderId}. Check its reservation and its order", gift.OrderId);
            gift = gift with { State = GiftState.Abandoned, Error = "Please contact us before you order again." };
        }

        // Quartz stores the data in the transaction that completes the job.
        gift.Write(data);
    }

    private static bool IsRefusal(Exception error) => error is OutOfStockException or RpcFaultException
    {
        Status: RpcStatusCode.NotFound or RpcStatusCode.InvalidArgument or RpcStatusCode.PermissionDenied,
    };

    private static bool IsLastAttempt(IJobExecutionContext context) =>
        context.RetryAttempt >= context.RetryPolicy!.MaxAttempts;

    private static bool IsShutdown(Exception error, CancellationToken cancellationToken) =>
        error is OperationCanceledException && cancellationToken.IsCancellationRequested;
}
