namespace RpcNet;

/// <summary>A declared error as it travels.</summary>
/// <param name="Name">The name on the wire.</param>
/// <param name="Members">The payload of each member; null if the server couldn't send them.</param>
/// <param name="BaseMessage">The text that an override of <see cref="Exception.Message"/> adds to; null if it's the whole message.</param>
internal sealed record SerializedError(string Name, IReadOnlyDictionary<string, byte[]>? Members = null, string? BaseMessage = null);
