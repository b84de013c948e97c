using RpcNet;

namespace Telemetry;

[RpcService("telemetry.v1.Telemetry")]
public interface ITelemetry
{
    /// <summary>A device sends its readings in one call, for as long as it runs. The server answers when the device should do something.</summary>
    IAsyncEnumerable<FanCommand> ReportAsync(
        string device, IAsyncEnumerable<Reading> readings, CancellationToken cancellationToken = default);

    /// <summary>Sums up what all devices have sent so far.</summary>
    IAsyncEnumerable<DeviceSummary> SummarizeAsync(CancellationToken cancellationToken = default);
}

public sealed record Reading(DateTimeOffset Time, double Celsius);

public sealed record FanCommand(bool On);

public sealed record DeviceSummary(string Device, int Readings, double Lowest, double Highest, double Average);
