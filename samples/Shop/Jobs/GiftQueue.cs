using System.Security.Claims;
using System.Security.Cryptography;
using System.Text;
using Quartz;
using Shop.Contracts;

namespace Shop.Jobs;

/// <summary>Stores and finds jobs. Each customer has a group of jobs, and can't reach another group.</summary>
internal sealed class GiftQueue(IScheduler scheduler)
{
    /// <summary>Stores a job. If the customer has used the request id before, returns the earlier job.</summary>
    public async Task<Gift> AddAsync(ClaimsPrincipal user, Guid requestId, NewOrder order, CancellationToken token)
    {
        var gift = new Gift(Guid.CreateVersion7(), order);
        var data = new JobDataMap();
        gift.Write(data);
        StoredUser.Write(data, user);

        // Recovery repeats the job if its front end dies. A durable job keeps its result after it has ended.
        var job = JobBuilder.Create<GiftJob>().WithIdentity(KeyOf(user, requestId)).UsingJobData(data)
            .RequestRecovery().StoreDurably().Build();

        // By default, Quartz sets a job aside when it's a minute late, and looks at such jobs only once a minute.
        var trigger = TriggerBuilder.Create().StartNow()
            .WithSimpleSchedule(once => once.WithMisfireInstruction(SimpleTriggerMisfireInstruction.IgnoreMisfires))
            .Build();
        try
        {
            await scheduler.ScheduleJob(job, trigger, cancellationToken: token);
            return gift;
        }
        catch (ObjectAlreadyExistsException)
        {
            return (await FindAsync(user, requestId, token))!;
        }
    }

    public async Task<Gift?> FindAsync(ClaimsPrincipal user, Guid requestId, CancellationToken token)
    {
        if (await scheduler.GetJobDetail(KeyOf(user, requestId), token) is not { } job)
        {
            return null;
        }

        return Gift.Read(job.JobDataMap);
    }

    /// <summary>Lists the customer's jobs, newest first: a version 7 id starts with its time.</summary>
    public async Task<Gift[]> ListAsync(ClaimsPrincipal user, CancellationToken token)
    {
        var query = new JobQuery { Group = GroupMatcher<JobKey>.GroupEquals(GroupOf(user)), Take = PagedQuery.All };
        var headers = await scheduler.QueryJobs(query, token);
        var jobs = await scheduler.GetJobDetails([.. headers.Items.Select(header => header.Key)], token);
        return [.. jobs.Select(job => Gift.Read(job.JobDataMap)).OrderByDescending(gift => gift.OrderId)];
    }

    private static JobKey KeyOf(ClaimsPrincipal user, Guid requestId) => new(requestId.ToString(), GroupOf(user));

    // A hash fits into Quartz's column, whatever the length and the characters of the name.
    private static string GroupOf(ClaimsPrincipal user) =>
        Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(user.Identity!.Name!)));
}
