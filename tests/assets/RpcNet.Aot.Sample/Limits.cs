using RpcNet.Server;

namespace RpcNet.Aot.Sample;

[RpcService("limits.Plain")]
public interface IPlain
{
    Task RunAsync();

    Task RestAsync();
}

[RpcService("limits.Limited")]
public interface ILimited
{
    [RpcConcurrencyLimit(0)]
    Task RunAsync();
}

/// <summary>Each limit here is out of range, so an exception shows that the trimmer has kept it.</summary>
internal static class Limits
{
    public static void Check(Action<string, bool> check)
    {
        check("limit of a contract", IsRead(static map => map.AddService<ILimited>(new Plain())));
        check("limit of a class", IsRead(static map => map.AddService<IPlain>(new LimitedClass())));
        check("limit of an explicit method", IsRead(static map => map.AddService<IPlain>(new Explicit<int>())));
        check("inherited limit", IsRead(static map => map.AddService<IPlain>(new Derived())));
        check("limit of a handler", IsRead(static map => map.Map("a/B", [RpcConcurrencyLimit(0)] static (_, _, _) => default)));
        check("no limit", !IsRead(static map => map.AddService<IPlain>(new Plain())));
    }

    private static bool IsRead(Action<RpcServiceMap> add)
    {
        try
        {
            add(new RpcServiceMap());
            return false;
        }
        catch (InvalidOperationException e) when (e.Message.Contains("MaxCalls", StringComparison.Ordinal))
        {
            return true;
        }
    }

    private sealed class Plain : IPlain, ILimited
    {
        public Task RunAsync() => Task.Delay(1);

        public Task RestAsync() => Task.Delay(2);
    }

    [RpcConcurrencyLimit(0)]
    private sealed class LimitedClass : IPlain
    {
        public Task RunAsync() => Task.Delay(3);

        public Task RestAsync() => Task.Delay(4);
    }

    private sealed class Explicit<T> : IPlain
    {
        [RpcConcurrencyLimit(0)]
        Task IPlain.RunAsync() => Task.FromResult(default(T));

        Task IPlain.RestAsync() => Task.Delay(5);
    }

    private abstract class Base : IPlain
    {
        [RpcConcurrencyLimit(0)]
        public abstract Task RunAsync();

        public abstract Task RestAsync();
    }

    private sealed class Derived : Base
    {
        public override Task RunAsync() => Task.Delay(6);

        public override Task RestAsync() => Task.Delay(7);
    }
}
