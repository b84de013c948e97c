namespace RpcNet.ClusterBenchmarks.Interfaces;

[RpcService("benchmarks.Shipments")]
public interface IShipments
{
    Task<Shipment> EchoAsync(Shipment shipment);
}

public sealed record Parcel(Guid Id, string Address, double Kilograms);

public sealed record Shipment(long Number, DateTimeOffset Due, List<Parcel> Parcels)
{
    /// <summary>A parcel has about 60 bytes.</summary>
    public static Shipment Create(int parcels) => new(
        1, DateTimeOffset.UnixEpoch, [.. Enumerable.Range(0, parcels).Select(static i => new Parcel(Guid.NewGuid(), $"{i} Harbour Road, Leeds", i))]);
}

internal sealed class Shipments : IShipments
{
    public Task<Shipment> EchoAsync(Shipment shipment) => Task.FromResult(shipment);
}
