using RpcNet.Transports.Ngtcp2.Internal.Congestion;

namespace RpcNet.Transports.Tests.Ngtcp2.Congestion;

/// <summary>The window in a model of a path, one round trip at a time. Sizes are in packets.</summary>
public sealed class TolerantCubicTests
{
    private const int Packet = 1452;
    private const int Capacity = 500;

    public static TheoryData<int> Seeds { get; } = [1, 2, 3, 4, 5];

    [Theory]
    [Tier(Tier.System)]
    [MemberData(nameof(Seeds))]
    public void Window_WithRandomLoss_FillsThePathForGood(int seed)
    {
        foreach (var loss in new[] { 0, 0.001, 0.01, 0.05 })
        {
            var path = new Model(seed) { RandomLoss = loss };
            path.Run(1000);
            Assert.InRange(path.Run(2000).Use, loss < 0.05 ? 0.75 : 0.5, 1);
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Window_WithRandomLossAndJitter_FillsThePath(int seed)
    {
        var path = new Model(seed) { RandomLoss = 0.01, JitterMs = 15 };
        path.Run(1000);
        Assert.InRange(path.Run(2000).Use, 0.6, 1);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [InlineData(125)]
    [InlineData(1000)]
    public void Window_AtABottleneck_CausesFewLosses(int queue)
    {
        var path = new Model(seed: 1) { Queue = queue };
        path.Run(200);
        var (use, loss) = path.Run(2000);
        Assert.InRange(use, 0.75, 1);
        Assert.InRange(loss, 0, 0.01);
    }

    [Fact]
    public void Window_AtAMark_ShrinksWithoutAQueue()
    {
        var path = new Model(seed: 1);
        path.Run(3);
        var before = path.Cubic.Window;
        path.Cubic.Update(path.Now, new Feedback(before, Packet, 0, CongestionSignal.Mark), Packet);
        Assert.Equal(0.7 * before, path.Cubic.Window, tolerance: 1);
    }

    [Fact]
    public void Window_ThatIsNotUsed_DoesNotGrow()
    {
        var path = new Model(seed: 1) { Demand = 20, RandomLoss = 0.01 };
        path.Run(1000);
        Assert.InRange(path.Cubic.Window / Packet, 20, 80);
    }

    [Fact]
    public void Window_AfterACollapse_StartsSmallAndRecovers()
    {
        var path = new Model(seed: 1);
        path.Run(100);
        path.Cubic.Update(path.Now, new Feedback(Packet, Packet, Packet, CongestionSignal.Collapse), Packet);
        Assert.Equal(4 * Packet, path.Cubic.Window);
        path.Run(10);
        Assert.InRange(path.Cubic.Window / Packet, Capacity / 2, 2 * Capacity);
    }

    [Fact]
    public void Window_WhenALossyRouteBecomesLonger_FillsItAgain()
    {
        var path = new Model(seed: 1) { RoundTripMs = 0.3 };
        path.Run(100);
        path.RoundTripMs = 40;
        path.RandomLoss = 0.01;
        path.Run(1000);
        Assert.InRange(path.Run(1000).Use, 0.75, 1);
    }

    private sealed class Model
    {
        private const int Steps = 10;

        private readonly RoundTrips _roundTrips = new();
        private readonly Random _chance;
        private ulong _shortest = ulong.MaxValue;

        public Model(int seed)
        {
            _chance = new Random(seed);
            Cubic = new TolerantCubic(_roundTrips, 10 * Packet);
        }

        public TolerantCubic Cubic { get; }

        public ulong Now { get; private set; }

        public double RoundTripMs { get; set; } = 40;

        public double RandomLoss { get; set; }

        public double JitterMs { get; init; }

        public int Queue { get; init; } = 125;

        public int Demand { get; init; } = int.MaxValue;

        /// <returns>The share of the capacity that was used, and the share of the packets that were lost.</returns>
        public (double Use, double Loss) Run(int rounds)
        {
            var (sent, lost, capacity) = (0.0, 0.0, 0.0);
            for (var round = 0; round < rounds; round++)
            {
                var flight = (int)Math.Min(Demand, Cubic.Window / Packet);
                var stretch = 1 + ((double)Math.Clamp(flight - Capacity, 0, Queue) / Capacity);
                lost += RunRound(flight, (ulong)(((RoundTripMs * stretch) + (JitterMs * _chance.NextDouble())) * 1e6));
                sent += flight;
                capacity += Capacity * stretch;
            }

            return (Math.Min(1, (sent - lost) / capacity), lost / sent);
        }

        private int RunRound(int flight, ulong roundTrip)
        {
            var overflow = (double)Math.Max(0, flight - Capacity - Queue) / flight;
            _shortest = Math.Min(_shortest, roundTrip);
            var total = 0;
            for (var step = 0; step < Steps; step++)
            {
                var packets = (flight * (step + 1) / Steps) - (flight * step / Steps);
                var lost = Enumerable.Range(0, packets).Count(_ => _chance.NextDouble() < RandomLoss + overflow);
                var signal = lost > 0 && total == 0 ? CongestionSignal.Loss : CongestionSignal.None;
                total += lost;
                Now += roundTrip / Steps;
                _roundTrips.Add(Now, roundTrip, roundTrip, _shortest);
                Cubic.Update(Now, new Feedback((long)flight * Packet, (long)packets * Packet, (long)lost * Packet, signal), Packet);
            }

            return total;
        }
    }
}
