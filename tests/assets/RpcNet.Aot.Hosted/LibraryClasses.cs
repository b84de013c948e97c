using System.Diagnostics.CodeAnalysis;
using System.Runtime;
using Aot.Library;

namespace Aot.Hosted;

/// <summary>A class that the generator didn't keep never passes for its base class, which was kept.</summary>
internal static class LibraryClasses
{
    [DynamicDependency(DynamicallyAccessedMemberTypes.All, typeof(DependencyDoor<>))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.All, "Aot.Library.Door.Hidden", "RpcNet.Aot.Library")]
    public static async Task CheckAsync()
    {
        await CheckAsync("named by AddService", "heard", static rpc => rpc.AddService<IDoor, NamedDoor>());
        await CheckAsync("a dependency", "heard", static rpc => rpc.AddService<IDoor>(new DependencyDoor<int>()));
        await CheckAsync("a private dependency", "heard", static rpc => rpc.AddService(Door.CreateHidden()));

        // With the JIT compiler, all code that runs has its metadata.
        var unkept = JitInfo.GetCompiledMethodCount() > 0 ? "heard" : "PermissionDenied";
        await CheckAsync("registered", unkept, static rpc => rpc.AddService<IDoor, IDoor>().Services.AddScoped<IDoor, RegisteredDoor>());
        await CheckAsync("decorated", "heard", static rpc => rpc.AddService<IDoor, InnerDoor, Frame>().Services.AddScoped<InnerDoor>());
        await CheckAsync("a decorator", unkept, static rpc => rpc.AddService<IDoor, NamedDoor, IDoor>().Services
            .AddScoped<NamedDoor>().AddScoped<IDoor, DoorDecorator>());
    }

    private static async Task CheckAsync(string what, string knock, Action<IRpcNetBuilder> add)
    {
        string[] classes = ["Hidden", "NamedDoor", "RegisteredDoor", "InnerDoor", "DependencyDoor`1"];
        using var host = await StartAsync(rpc => add(rpc.Services.AddRpcNet(options => options.Authorization.UnreachableClasses = classes)));
        await using var channel = host.Get<IRpcChannelFactory>().Create(host.GetAddress());
        var door = channel.CreateClient<IDoor>();
        var outcomes = (await OutcomeAsync(door.KnockAsync()), await OutcomeAsync(door.OpenAsync()));
        Check($"class of a library, {what}", (knock, "PermissionDenied"), outcomes);
    }

    private sealed class Frame(InnerDoor inner) : Door
    {
        public override Task<string> OpenAsync(CancellationToken cancellationToken) => inner.OpenAsync(cancellationToken);
    }
}
