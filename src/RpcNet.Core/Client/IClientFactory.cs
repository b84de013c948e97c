namespace RpcNet.Client;

/// <summary>The target of a factory delegate in the container. Its service is transient if its client needs the caller's scope.</summary>
internal interface IClientFactory
{
    /// <summary>The client's name.</summary>
    string Name { get; }
}
