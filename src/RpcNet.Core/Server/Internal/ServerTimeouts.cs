namespace RpcNet.Server.Internal;

/// <summary>The server's fixed timeouts. Those that can be set are in <see cref="RpcServerOptions"/>.</summary>
internal static class ServerTimeouts
{
    /// <summary>For a new stream to say its type, and for the client's SETTINGS.</summary>
    public static readonly TimeSpan StreamType = TimeSpan.FromSeconds(10);

    /// <summary>For the SETTINGS that tell a draining server whether the client belongs to its own host.</summary>
    public static readonly TimeSpan ClientIdentity = TimeSpan.FromSeconds(2);

    /// <summary>For a client that has never called the application to close a drained connection.</summary>
    public static readonly TimeSpan ClientClose = TimeSpan.FromSeconds(1);
}
