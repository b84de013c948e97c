using RpcNet.Hosting.Configuration;

namespace RpcNet.Hosting.Clients;

/// <summary>A client's scope, with what is known about its user.</summary>
internal sealed class OwnedScope(IServiceProvider scope, ScopeOwner owner, SharedServices singletons, IEnumerable<IRpcFilter> filters)
    : CallerScope(scope, singletons, filters)
{
    public ScopeOwner Owner => owner;
}
