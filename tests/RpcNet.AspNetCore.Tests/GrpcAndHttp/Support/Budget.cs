using System.Collections;
using System.Reflection;
using RpcNet.Hosting;

namespace AspNetCore.Tests.GrpcAndHttp.Support;

/// <summary>The memory budget of a site. This project sees RpcNet as an application does, so it needs reflection.</summary>
internal sealed class Budget
{
    private readonly object _budget;
    private readonly ICollection _accounts;

    public Budget(Site site)
    {
        var settings = typeof(RpcNetOptions).Assembly.GetType("RpcNet.Hosting.Configuration.RpcNetSettings", throwOnError: true)!;
        _budget = settings.GetProperty("Memory")!.GetValue(site.Services.GetRequiredService(settings))!;
        var outside = typeof(RpcNet.Server.RpcServer).Assembly.GetType("RpcNet.OutsideMemory", throwOnError: true)!;
        var callers = outside.GetProperty("Callers")!.GetValue(site.Services.GetRequiredService(outside))!;
        _accounts = (ICollection)callers.GetType().GetField("_entries", BindingFlags.NonPublic | BindingFlags.Instance)!.GetValue(callers)!;
    }

    public long Used => (long)_budget.GetType().GetProperty("Used")!.GetValue(_budget)!;

    public bool HasWebRequests => _accounts.Count > 0;

    /// <summary>Sets what runs before each buffer is rented, in the whole process.</summary>
    public static void OnAllocating(Action<int>? action) =>
        typeof(RpcMethod).Assembly.GetType("RpcNet.BufferPool", throwOnError: true)!.GetProperty("Allocating")!.SetValue(null, action);

    /// <summary>Stands for other calls. It counts as native memory, so the heap needn't confirm it.</summary>
    public void Add(long bytes) => _budget.GetType().GetMethod("Add")!.Invoke(_budget, [bytes, true]);
}
