using RpcNet;

namespace Layers.Contracts;

[RpcService("layers.Door")]
public interface IDoor
{
    Task<string> OpenAsync();
}

public sealed class SharedFake : IDoor
{
    public Task<string> OpenAsync() => Task.FromResult("fake");
}

public sealed class SharedDecorator : IDoor
{
    public required IDoor Inner { get; init; }

    public Task<string> OpenAsync() => Inner.OpenAsync();
}
