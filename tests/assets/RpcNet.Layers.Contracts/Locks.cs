using Microsoft.AspNetCore.Authorization;
using RpcNet;

namespace Layers.Contracts;

[RpcService("layers.Lock")]
public interface ILock
{
    Task<string> TurnAsync();
}

[Authorize(Roles = "admin")]
public class GuardedLock : ILock
{
    public Task<string> TurnAsync() => Task.FromResult("turned");
}
