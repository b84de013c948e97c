using Microsoft.AspNetCore.SignalR;

namespace BlazorApp;

/// <summary>An application's own hub filter calls as the hub's user too.</summary>
public sealed class AccountCheck : IHubFilter
{
    public async ValueTask<object?> InvokeMethodAsync(HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var accounts = invocationContext.ServiceProvider.GetRequiredService<IAccounts>();
        var isKnown = invocationContext.Hub is not AccountHub || await accounts.GetAsync() == invocationContext.Context.User!.Identity!.Name;
        return isKnown ? await next(invocationContext) : throw new HubException("Unknown account.");
    }
}
