using Microsoft.AspNetCore.SignalR;
using RpcNet;

namespace BlazorApp;

public sealed class AccountHub(IAccounts accounts, News news) : Hub
{
    /// <summary>Answers now, and again after each event.</summary>
    public async Task Watch()
    {
        var (caller, user) = (Clients.Caller, Context.User!);
        news.Raised += async round =>
            await caller.SendAsync("Show", $"{round}: {await accounts.GetAsync()}, {await accounts.WithUser(user).GetAsync()}");
        await caller.SendAsync("Show", await accounts.GetAsync());
    }

    public Task Raise() => news.RaiseAsync();
}
