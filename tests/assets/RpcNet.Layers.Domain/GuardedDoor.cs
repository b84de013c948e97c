using Layers.Contracts;
using Microsoft.AspNetCore.Authorization;

namespace Layers.Domain;

public sealed class GuardedDoor : IDoor
{
    [Authorize(Roles = "admin")]
    public Task<string> OpenAsync() => Task.FromResult("open");
}
