namespace RpcNet;

/// <summary>What validation needs of a contract. The trimmer removes the implementations from applications that don't validate.</summary>
internal interface IValidatedContract
{
    IReadOnlyList<Type> KeepArgumentTypes();
}
