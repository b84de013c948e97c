using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;

namespace RpcNet.Compatibility.Tests.Unloading;

/// <summary>Nothing in RpcNet keeps a collectible assembly with a contract loaded.</summary>
public sealed class UnloadingTests
{
    private static readonly Lazy<byte[]> Image = new(static () =>
    {
        var path = Path.Combine(Repository.Root, "tests", "RpcNet.Compatibility.Tests", "Unloading", "Plugin.cs");
        return Compiler.Emit("Plugin", [(path, File.ReadAllText(path))]);
    });

    [Theory]
    [InlineData("LoadAsync")]
    [TierData(Tier.Nightly, "CallWithoutAHostAsync")]
    [InlineData("CallInATestHostAsync")]
    [InlineData("CallInAWebApplicationAsync")]
    public async Task Plugin_AfterItsWork_IsUnloaded(string work)
    {
        var context = await RunAsync(work);
        await Eventually.True(() =>
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
            return !context.IsAlive;
        });
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Plugin_WithOtherCachesInTheSerializer_WorksWithOneWarning()
    {
        if (!ChangedLibraries.AreLoaded)
        {
            await new ChangedLibraries().Rename("Nerdbank.MessagePack", "lastConverters")
                .RunAsync($"*.{nameof(Plugin_WithOtherCachesInTheSerializer_WorksWithOneWarning)}");
            return;
        }

        var trace = new StringWriter();
        Trace.Listeners.Add(new TextWriterTraceListener(trace));

        await RunAsync("CallInATestHostAsync");
        await RunAsync("CallInATestHostAsync");

        Assert.Equal(1, trace.ToString().AsSpan().Count("plugins may stay loaded"));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<WeakReference> RunAsync(string work)
    {
        var context = new AssemblyLoadContext(work, isCollectible: true);
        var plugin = context.LoadFromStream(new MemoryStream(Image.Value));
        RuntimeHelpers.RunModuleConstructor(plugin.ManifestModule.ModuleHandle);

        // What the plugin has registered must survive a collection.
        GC.Collect();
        await (Task)plugin.GetType("Plugins.Plugin")!.GetMethod(work)!.Invoke(null, null)!;
        context.Unload();
        return new WeakReference(context, trackResurrection: true);
    }
}
