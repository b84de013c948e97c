namespace RpcNet.Client;

/// <summary>Returns the channel of a host's named client. The host disposes it.</summary>
internal delegate RpcChannel ChannelLookup(string client, Type contract);
