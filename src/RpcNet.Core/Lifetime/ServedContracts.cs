namespace RpcNet.Lifetime;

/// <summary>
/// Lists what a host serves: contracts, and base classes of gRPC services. The server's name is null for the process's own.
/// </summary>
internal delegate IEnumerable<(Type Contract, string? Server)> ServedContracts();
