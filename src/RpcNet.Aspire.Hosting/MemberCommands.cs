using System.Diagnostics;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace RpcNet.Aspire.Hosting;

/// <summary>The commands of members in the dashboard. Aspire itself has those to start, stop and restart.</summary>
internal static class MemberCommands
{
    public static IResourceBuilder<T> AddTo<T>(IResourceBuilder<T> member)
        where T : IResource => member
        .WithCommand("drain", "Drain", static context => ActAsync(context, static (service, request, token) => service.DrainAsync(request, token)), new CommandOptions
        {
            Description = "Sends no new calls to this member. It finishes its calls and stays in the cluster.",
            IconName = "PauseCircle",
            UpdateState = WhileRunning,
        })
        .WithCommand("resume", "Resume", static context => ActAsync(context, static (service, request, token) => service.ResumeAsync(request, token)), new CommandOptions
        {
            Description = "Sends calls to this member again after it was drained.",
            IconName = "PlayCircle",
            UpdateState = WhileRunning,
        })
        .WithCommand("kill", "Kill", static context => Task.FromResult(Kill(context)), new CommandOptions
        {
            Description = "Ends the process at once, as a crash does, to see how callers and the cluster react. Start brings it back.",
            IconName = "Flash",
            UpdateState = WhileRunning,
        });

    private static ResourceCommandState WhileRunning(UpdateCommandStateContext context) =>
        context.ResourceSnapshot.State?.Text == KnownResourceStates.Running ? ResourceCommandState.Enabled : ResourceCommandState.Disabled;

    private static async Task<ExecuteCommandResult> ActAsync(
        ExecuteCommandContext context, Func<IMemberAdmin, ActionRequest, CancellationToken, ValueTask<ActionResult>> act)
    {
        if (Find(context) is not { IsRunning: true, Address: { } address })
        {
            return NotRunning(context);
        }

        try
        {
            var result = await context.Services.GetRequiredService<MemberClient>().CallAsync(
                address,
                channel => act(channel.CreateClient<IMemberAdmin>(), new ActionRequest(address, "the Aspire dashboard"), context.CancellationToken),
                context.CancellationToken).ConfigureAwait(false);
            return CommandResults.Success(result.Text);
        }
        catch (RpcFaultException e)
        {
            return CommandResults.Failure(e.Message);
        }
    }

    private static ExecuteCommandResult Kill(ExecuteCommandContext context)
    {
        if (Find(context) is not { IsRunning: true } replica)
        {
            return NotRunning(context);
        }

        if (replica.ProcessId is not { } id)
        {
            return CommandResults.Failure($"Aspire doesn't report the process id of {replica.Name}.");
        }

        try
        {
            // With "dotnet run", the member is a child of the process that Aspire has started.
            using var process = Process.GetProcessById(id);
            process.Kill(entireProcessTree: true);
            return CommandResults.Success($"Killed process {id}");
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            return NotRunning(context);
        }
    }

    private static Replica Find(ExecuteCommandContext context) => Replica.Get(context.Services.GetRequiredService<ResourceNotificationService>(), context.ResourceName);

    private static ExecuteCommandResult NotRunning(ExecuteCommandContext context) => CommandResults.Failure($"{context.ResourceName} isn't running.");
}
