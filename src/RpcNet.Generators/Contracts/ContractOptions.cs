using Microsoft.CodeAnalysis;
using RpcNet.Generators.Messages;

namespace RpcNet.Generators.Contracts;

/// <summary>What a contract's [RpcService] says about its messages.</summary>
internal readonly record struct ContractOptions(bool AllowNullMembers, bool PreserveDateTime)
{
    public static ContractOptions Of(AttributeData service) =>
        new(service.Named(nameof(AllowNullMembers)) is true, service.Named(nameof(PreserveDateTime)) is true);
}
