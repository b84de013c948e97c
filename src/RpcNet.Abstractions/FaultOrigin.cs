namespace RpcNet;

/// <summary>Where a fault arose. Its status alone doesn't say whether sending the call again can help.</summary>
internal enum FaultOrigin
{
    /// <summary>A handler or a filter in this process threw it.</summary>
    Application,

    /// <summary>RpcNet refused or ended the call in this process, for example because the request is too large.</summary>
    Local,

    /// <summary>Connecting to the server failed.</summary>
    Connecting,

    /// <summary>The connection was lost, or takes no more calls.</summary>
    Connection,

    /// <summary>The server answered with it.</summary>
    Server,

    /// <summary>The server has no room for the request now, and asks for it later.</summary>
    Backpressure,

    /// <summary>The call wasn't sent, because this server is too old for it or has no place for it. Another one may take it.</summary>
    Withheld,
}
