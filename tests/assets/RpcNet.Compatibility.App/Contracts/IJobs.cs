namespace RpcNet.Compatibility.App.Contracts;

[RpcService("compatibility.Jobs")]
public interface IJobs
{
    /// <summary>Returns the length of the data.</summary>
    ValueTask<int> RunAsync(byte[] data, CancellationToken cancellationToken = default);
}
