using RpcNet;

namespace BlazorApp;

[RpcService("tests.blazor.Accounts")]
public interface IAccounts
{
    /// <summary>Says who calls, and whether the call has a deadline.</summary>
    Task<string> GetAsync();

    Task RaiseAsync();
}

public sealed class Accounts(IRpcContextAccessor calls, News news) : IAccounts
{
    public Task<string> GetAsync()
    {
        var call = calls.Context!;
        var caller = call.CallingMember is null ? call.User.Identity?.Name ?? "nobody" : "member";
        return Task.FromResult(call.RemainingTime is null ? caller : $"{caller} in a hurry");
    }

    public Task RaiseAsync() => news.RaiseAsync();
}
