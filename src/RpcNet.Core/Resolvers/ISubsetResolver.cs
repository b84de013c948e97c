namespace RpcNet.Resolvers;

/// <summary>A resolver that lists only some servers of a large target, unless its channel needs all of them.</summary>
internal interface ISubsetResolver
{
    /// <summary>Set before the first list. Its answer can change.</summary>
    Func<bool>? NeedsAll { get; set; }
}
