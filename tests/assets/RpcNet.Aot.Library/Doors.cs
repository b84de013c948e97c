using Microsoft.AspNetCore.Authorization;
using RpcNet;

namespace Aot.Library;

/// <summary>Native AOT has no interface map for an interface with a static method.</summary>
[RpcService("aot.Door")]
public interface IDoor
{
    static string Answer() => "open";

    Task<string> KnockAsync(CancellationToken cancellationToken = default);

    Task<string> OpenAsync(CancellationToken cancellationToken = default);
}

public class Door : IDoor
{
    public static IDoor CreateHidden() => new Hidden();

    public Task<string> KnockAsync(CancellationToken cancellationToken) => Task.FromResult("heard");

    public virtual Task<string> OpenAsync(CancellationToken cancellationToken) => Task.FromResult(IDoor.Answer());

    private sealed class Hidden : Door
    {
        [Authorize(Roles = "admin")]
        public override Task<string> OpenAsync(CancellationToken cancellationToken) => base.OpenAsync(cancellationToken);
    }
}

public sealed class NamedDoor : Door
{
    [Authorize(Roles = "admin")]
    public override Task<string> OpenAsync(CancellationToken cancellationToken) => base.OpenAsync(cancellationToken);
}

public sealed class RegisteredDoor : Door
{
    [Authorize(Roles = "admin")]
    public override Task<string> OpenAsync(CancellationToken cancellationToken) => base.OpenAsync(cancellationToken);
}

public sealed class InnerDoor : Door
{
    [Authorize(Roles = "admin")]
    public override Task<string> OpenAsync(CancellationToken cancellationToken) => base.OpenAsync(cancellationToken);
}

public sealed class DependencyDoor<T> : Door
{
    [Authorize(Roles = "admin")]
    public override Task<string> OpenAsync(CancellationToken cancellationToken) => base.OpenAsync(cancellationToken);
}

public sealed class DoorDecorator(NamedDoor inner) : Door
{
    public override Task<string> OpenAsync(CancellationToken cancellationToken) => inner.OpenAsync(cancellationToken);
}
