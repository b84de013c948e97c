using System.Net;

namespace RpcNet.Hosting;

/// <summary>The address at which this process listens.</summary>
public interface IRpcNetEndpoint
{
    /// <summary>The address bound; null before the listener is up, after it is closed, and in a process that only calls.</summary>
    IPEndPoint? LocalEndPoint { get; }
}

/// <summary>The address of one server, set when its port opens and closes.</summary>
internal sealed class RpcNetEndpoint : IRpcNetEndpoint
{
    private volatile IPEndPoint? _local;

    public IPEndPoint? LocalEndPoint => _local;

    public void Bound(IPEndPoint endPoint) => _local = endPoint;

    public void Closed() => _local = null;
}
