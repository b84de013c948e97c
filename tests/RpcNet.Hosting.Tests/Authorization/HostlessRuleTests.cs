using Microsoft.AspNetCore.Authorization;
using RpcNet.Server;
using static RpcNet.Hosting.Tests.Authorization.Places;

namespace RpcNet.Hosting.Tests.Authorization;

/// <summary>A server without a host can't apply [Authorize], so it doesn't serve such a method to everyone.</summary>
public sealed class HostlessRuleTests
{
    private static readonly Dictionary<string, Func<RpcServiceMap, RpcServiceMap>> Guarded = new()
    {
        ["class"] = static map => map.AddService<IWork>(new OnClass()),
        ["method"] = static map => map.AddService<IWork>(new OnOverridden()),
        ["requirement"] = static map => map.AddService<IWork>(new WithRequirement()),
        ["contract"] = static map => map.AddService<IOnContract>(static _ => new OfContracts()),
        ["delegate"] = static map => map.Map("a/B", [Authorize] static (_, _, _) => default),
    };

    public static TheoryData<string> Names => [.. Guarded.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Server_WithARuleThatNothingChecks_IsRefused(string place)
    {
        var map = Guarded[place](new RpcServiceMap());

        Assert.Contains("RpcServerOptions.Authorize", Assert.Throws<InvalidOperationException>(() => new RpcServer(map, new())).Message);
        Assert.Same(map, new RpcServer(map, new() { Authorize = static _ => static _ => default }).Services);
    }

    [Fact]
    public void Server_WithAnOpenedClass_IsCreated()
    {
        var map = new RpcServiceMap().AddService<IWork>(new Opened());

        Assert.Same(map, new RpcServer(map, new()).Services);
    }
}
