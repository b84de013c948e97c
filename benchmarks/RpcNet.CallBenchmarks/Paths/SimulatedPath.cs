using System.Diagnostics;
using System.Net;
using RpcNet.CallBenchmarks.Coordination;

namespace RpcNet.CallBenchmarks.Paths;

/// <summary>A path with delay, loss and a bottleneck, for UDP and TCP alike, within the comparison's network namespace.</summary>
/// <remarks>
/// One device has the addresses of both ends. The client 10.78.0.1 sends to 10.78.1.2, and the path hands the packet back
/// as one from 10.78.0.2 to the server 10.78.1.1. Swapping the last bytes of the two addresses keeps all checksums.
/// </remarks>
internal sealed class SimulatedPath : IDisposable
{
    /// <summary>Set for the processes that use the path.</summary>
    public const string Variable = "RPCNET_BENCHMARK_PATH";

    /// <summary>How many paths can exist at once. Each has its own second byte in the addresses.</summary>
    public const int MaxPaths = 128;

    private const int FirstNetwork = 78;

    // Offsets in an IPv4 header.
    private const int SourceNetwork = 14;
    private const int SourceHost = 15;
    private const int DestinationHost = 19;

    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(100);

    private readonly TunDevice _device;
    private readonly PathDirection[] _directions;
    private readonly Thread _thread;
    private volatile bool _isDisposed;

    /// <param name="shape">What the path does to packets.</param>
    /// <param name="number">Tells paths apart that exist at once.</param>
    /// <param name="tcpCongestionControl">The kernel's name of the algorithm for TCP; null for the machine's own.</param>
    /// <exception cref="IOException">The path can't be made here.</exception>
    public SimulatedPath(PathShape shape, int number = 0, string? tcpCongestionControl = null)
    {
        if (!NetworkNamespace.IsInside)
        {
            throw new IOException("A path needs a network namespace: Linux, unshare, ip, and an --mtu other than 0.");
        }

        var device = $"path{number}";
        var network = $"10.{FirstNetwork + number}";
        _device = new TunDevice(device);
        NetworkNamespace.IpBatch(
            [],
            $"address add {network}.0.1 peer {ServerFromClient(number)} dev {device}",
            $"address add {Server(number)} peer {network}.0.2 dev {device}",
            $"link set {device} mtu 1500 txqueuelen 10000 up");
        if (tcpCongestionControl is not null)
        {
            NetworkNamespace.IpBatch(
                [],
                $"route replace {ServerFromClient(number)} dev {device} src {network}.0.1 congctl {tcpCongestionControl}",
                $"route replace {network}.0.2 dev {device} src {Server(number)} congctl {tcpCongestionControl}");
        }

        _directions = [new(shape, seed: 1), new(shape, seed: 2)];
        _thread = new Thread(Run) { IsBackground = true };
        _thread.Start();
    }

    public PathDirection ToClient => _directions[1];

    /// <summary>The address at which servers listen.</summary>
    public static IPAddress Server(int number = 0) => IPAddress.Parse($"10.{FirstNetwork + number}.1.1");

    /// <summary>The address at which clients reach the servers.</summary>
    public static IPAddress ServerFromClient(int number = 0) => IPAddress.Parse($"10.{FirstNetwork + number}.1.2");

    public void Dispose()
    {
        _isDisposed = true;
        _thread.Join();
        _device.Dispose();
    }

    private void Run()
    {
        var packet = new byte[2048];
        while (!_isDisposed)
        {
            for (var i = 0; i < 64; i++)
            {
                var length = _device.Read(packet);
                if (length < 0)
                {
                    break;
                }

                if (packet[0] >> 4 == 4)
                {
                    (packet[SourceHost], packet[DestinationHost]) = (packet[DestinationHost], packet[SourceHost]);
                    _directions[packet[SourceNetwork] & 1].Send(packet.AsSpan(0, length), Stopwatch.GetTimestamp());
                }
            }

            var next = Stopwatch.GetTimestamp() + (long)(LongestWait.TotalSeconds * Stopwatch.Frequency);
            foreach (var direction in _directions)
            {
                direction.Deliver(Stopwatch.GetTimestamp(), _device);
                next = Math.Min(next, direction.NextArrival);
            }

            var now = Stopwatch.GetTimestamp();
            _device.Wait(Stopwatch.GetElapsedTime(now, Math.Max(now, next)));
        }
    }
}
