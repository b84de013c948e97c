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
        await CheckAsync("generic", static rpc => rpc.AddService<IVault, Generic<int>>());
        await CheckAsync("generated base class", static rpc => rpc.AddService<IVault, Derived>());
        await CheckAsync("decorator", static rpc =>
            rpc.AddService<IVault, Decorated, IVault>().Services.AddScoped<IVault>(static _ => new Decorator(new Decorated())));
        await CheckAsync("marker interface", static rpc => rpc.AddService<IVault, Marked>(), read: "PermissionDenied");
        await CheckAsync("factory", Factory(static () => new FileLocal()), read: "Internal", erase: "Internal");
        await CheckAsync("generic factory", Factory(static () => new Generic<string>()), read: "Internal", erase: "Internal");
        await CheckAsync("delegates", static rpc => rpc
            .Map("aot.Vault/Read", static (_, _) => new((byte[])[0xA4, .. "read"u8]))
            .Map("aot.Vault/Erase", [Authorize(Roles = "admin")] static (request, _) => new(request)));

        using var remote = await StartAsync(static rpc =>
            SetApartTheClasses(rpc).AddService<IVault, ByType>().AddService<ISafe>(new Safe<string>()));
        await using var channel = remote.Get<IRpcChannelFactory>().Create(remote.GetAddress());
        await CheckAsync("decorated client", rpc => rpc.AddService<IVault>(new Gate(channel.CreateClient<IVault>())));
        var safe = channel.CreateClient<ISafe>();
        Check("static method", ("open", "PermissionDenied"), (await OutcomeAsync(safe.OpenAsync()), await OutcomeAsync(safe.BreakAsync())));
        Check("class behind a decorator", true, (await FindRefusalAsync()).Contains("of Decorated doesn't apply", StringComparison.Ordinal));
    }

    private static Action<IRpcNetBuilder> Factory(Func<IVault> create) =>
        rpc => rpc.AddService<IVault, IVault>().Services.AddScoped(_ => create());

    /// <summary>Each check serves one of the contract's many classes.</summary>
    public static IRpcNetBuilder SetApartTheClasses(this IRpcNetBuilder rpc) => rpc.Services.AddRpcNet(static options =>
        options.Authorization.UnreachableClasses =
        [
            nameof(ByType), nameof(ByInstance), nameof(Registered), typeof(Generic<>).Name, nameof(Derived), nameof(Decorated),
            nameof(Marked), nameof(Gate), typeof(FileLocal).Name, typeof(Safe<>).Name, "Guarded",
        ]);

    private static async Task<string> FindRefusalAsync()
    {
        try
        {
            using var host = await StartAsync(static rpc => rpc.AddService<IVault>(new Decorator(new Decorated())));
            return "started";
        }
        catch (RpcNetStartupException e)
        {
            return e.Message;
        }
    }

    private static async Task CheckAsync(string what, Action<IRpcNetBuilder> add, string read = "read", string erase = "PermissionDenied")
    {
        using var host = await StartAsync(rpc => add(SetApartTheClasses(rpc)));
        await using var channel = host.Get<IRpcChannelFactory>().Create(host.GetAddress());
        var vault = channel.CreateClient<IVault>();
        Check(what, (read, erase), (await OutcomeAsync(vault.ReadAsync()), await OutcomeAsync(vault.EraseAsync())));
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
