namespace RpcNet.Resolvers;

/// <summary>A resolver that can tell callers why it lists no server.</summary>
internal interface IExplainingResolver
{
    /// <summary>Returns the reason, without a final period.</summary>
    string ExplainEmptyList();
}
