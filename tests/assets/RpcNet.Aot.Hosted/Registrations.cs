namespace Aot.Hosted;

[RpcService("aot.Vault")]
public interface IVault
{
    Task<string> ReadAsync(CancellationToken cancellationToken = default);

    Task<string> EraseAsync(CancellationToken cancellationToken = default);
}

/// <summary>Its only protected class is generic, and Native AOT has no interface map for an interface with a static method.</summary>
[RpcService("aot.Safe")]
public interface ISafe
{
    static string Answer() => "open";

    Task<string> OpenAsync(CancellationToken cancellationToken = default);

    Task<string> BreakAsync(CancellationToken cancellationToken = default);
}

/// <summary>[Authorize] refuses, however a class gets to the server. No two cases share a class, so that none keeps it for another.</summary>
internal static class Registrations
{
    [Admins]
    private interface IForAdmins;

    public static async Task CheckAsync()
    {
        await CheckAsync("type", static rpc => rpc.AddService<IVault, ByType>());
        await CheckAsync("instance", static rpc => rpc.AddService<IVault>(new ByInstance()));
        await CheckAsync("registered", static rpc => rpc.AddService<IVault, IVault>().Services.AddScoped<IVault, Registered>());
        await CheckAsync("generic", Factory(static () => new Generic<int>()));
        await CheckAsync("file-local", Factory(static () => new FileLocal()));
        await CheckAsync("generated base class", Factory(static () => new Derived()));
        await CheckAsync("decorator", Factory(static () => new Decorator(new Decorated())));
        await CheckAsync("lazy", Factory(static () => new LazyDecorator(new(static () => new BehindLazy()))));
        await CheckAsync("map", Factory(static () => new MapDecorator(new() { [1] = new InMap() })));
        await CheckAsync("marker interface", Factory(static () => new Marked()), read: "PermissionDenied");
        await CheckAsync("delegates", static rpc => rpc
            .Map("aot.Vault/Read", static (_, _) => new((byte[])[0xA4, .. "read"u8]))
            .Map("aot.Vault/Erase", [Authorize(Roles = "admin")] static (request, _) => new(request)));

        using var remote = await StartAsync(static rpc =>
            rpc.AddService<IVault, ByType>().AddService<ISafe>(new SafeDoor([new Safe<string>()])));
        await using var channel = remote.Get<IRpcChannelFactory>().Create(remote.GetAddress());
        await CheckAsync("decorated client", Factory(() => new Gate(channel.CreateClient<IVault>())));
        var safe = channel.CreateClient<ISafe>();
        Check("generic in a list", ("open", "PermissionDenied"), (await OutcomeAsync(safe.OpenAsync()), await OutcomeAsync(safe.BreakAsync())));
    }

    private static Action<IRpcNetBuilder> Factory(Func<IVault> create) =>
        rpc => rpc.AddService<IVault, IVault>().Services.AddScoped(_ => create());

    private static async Task CheckAsync(string what, Action<IRpcNetBuilder> add, string read = "read")
    {
        using var host = await StartAsync(add);
        await using var channel = host.Get<IRpcChannelFactory>().Create(host.GetAddress());
        var vault = channel.CreateClient<IVault>();
        Check(what, (read, "PermissionDenied"), (await OutcomeAsync(vault.ReadAsync()), await OutcomeAsync(vault.EraseAsync())));
    }

    [AttributeUsage(AttributeTargets.Interface)]
    private sealed class AdminsAttribute : AuthorizeAttribute
    {
        public AdminsAttribute() => Roles = "admin";
    }

    private sealed class Safe<T> : ISafe
    {
        public Task<string> OpenAsync(CancellationToken cancellationToken) => Task.FromResult(ISafe.Answer());

        [Authorize(Roles = "admin")]
        public Task<string> BreakAsync(CancellationToken cancellationToken) => Task.FromResult(ISafe.Answer());
    }

    private sealed class SafeDoor(List<ISafe> inner) : ISafe
    {
        public Task<string> OpenAsync(CancellationToken cancellationToken) => inner[0].OpenAsync(cancellationToken);

        public Task<string> BreakAsync(CancellationToken cancellationToken) => inner[0].BreakAsync(cancellationToken);
    }

    private sealed class Marked : Vault, IForAdmins;

    private sealed class Derived : VaultBase
    {
        public override Task<string> ReadAsync(CancellationToken cancellationToken) => Task.FromResult("read");

        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => Task.FromResult("erased");
    }

    private sealed class Gate(IVault inner) : IVault
    {
        Task<string> IVault.ReadAsync(CancellationToken cancellationToken) => inner.ReadAsync(cancellationToken);

        [Authorize(Roles = "admin")]
        Task<string> IVault.EraseAsync(CancellationToken cancellationToken) => inner.EraseAsync(cancellationToken);
    }

    private sealed class Decorator(IVault inner) : Vault
    {
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => inner.EraseAsync(cancellationToken);
    }

    private sealed class LazyDecorator(Lazy<IVault> inner) : Vault
    {
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => inner.Value.EraseAsync(cancellationToken);
    }

    private sealed class MapDecorator(Dictionary<int, IVault> inner) : Vault
    {
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => inner[1].EraseAsync(cancellationToken);
    }

    private sealed class ByType : Vault
    {
        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }

    private sealed class ByInstance : Vault
    {
        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }

    private sealed class Registered : Vault
    {
        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }

    private sealed class Generic<T> : Vault
    {
        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }

    private sealed class Decorated : Vault
    {
        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }

    private sealed class BehindLazy : Vault
    {
        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }

    private sealed class InMap : Vault
    {
        [Authorize(Roles = "admin")]
        public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
    }
}

internal class Vault : IVault
{
    public virtual Task<string> ReadAsync(CancellationToken cancellationToken) => Task.FromResult("read");

    public virtual Task<string> EraseAsync(CancellationToken cancellationToken) => Task.FromResult("erased");
}

file sealed class FileLocal : Vault
{
    [Authorize(Roles = "admin")]
    public override Task<string> EraseAsync(CancellationToken cancellationToken) => base.EraseAsync(cancellationToken);
}
