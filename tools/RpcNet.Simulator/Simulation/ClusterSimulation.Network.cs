using System.Net;
using RpcNet.Cluster;
using RpcNet.Cluster.Swim;

namespace RpcNet.Simulator.Simulation;

/// <summary>The network between the nodes.</summary>
public sealed partial class ClusterSimulation
{
    private readonly HashSet<(int From, int To)> _cuts = [];
    private readonly Dictionary<(int From, int To), LossyPath> _lossyPaths = [];

    /// <summary>Cuts or restores one direction between two nodes.</summary>
    public void Cut(SimulatedNode from, SimulatedNode to, bool cut = true)
    {
        if (cut)
        {
            _cuts.Add((from.Index, to.Index));
        }
        else
        {
            _cuts.Remove((from.Index, to.Index));
        }
    }

    /// <summary>Restores all connections and puts all nodes into one group.</summary>
    public void Heal()
    {
        _cuts.Clear();
        foreach (var node in _nodes)
        {
            node.Group = 0;
        }
    }

    internal void Send(SimulatedNode from, IPEndPoint to, SwimMessage message)
    {
        var size = MessageSize.Measure(message);
        from.SentBytes += size;
        from.BytesThisSecond += size;
        from.SentMessages++;
        _checker?.Sent(from, message, size);
        _byAddress.TryGetValue(to, out var target);
        from.Connections?.Use(to, from.Address, target?.Connections, Now);
        if (target is null
            || !target.IsRunning
            || target.Group != from.Group
            || (_cuts.Count > 0 && _cuts.Contains((from.Index, target.Index))))
        {
            return;
        }

        var late = TimeSpan.Zero;
        if (from.EgressLoss > 0 || target.IngressLoss > 0)
        {
            if (!_lossyPaths.TryGetValue((from.Index, target.Index), out var path))
            {
                _lossyPaths[(from.Index, target.Index)] = path = new LossyPath(_random);
            }

            if (path.Send(Now, 1 - ((1 - from.EgressLoss) * (1 - target.IngressLoss))) is not { } passed)
            {
                return;
            }

            late = passed;
        }

        if (Options.EncodeMessages)
        {
            message = SwimCodec.TryDecode(SwimCodec.Encode(message), SwimCodec.MaxTagBytes, out var decoded, out var reason)
                ? decoded
                : throw new InvalidDataException($"{message} changes when it's encoded and decoded: {reason}");
        }

        var delay = late + Network.Delay + (Network.Jitter * _random.NextDouble());
        if (Network.Loss > 0 && _random.NextDouble() < Network.Loss)
        {
            if (_random.NextDouble() >= Network.LateShare)
            {
                return;
            }

            var (least, most) = Network.Lateness;
            delay += least + ((most - least) * _random.NextDouble());
        }

        Enqueue(HappeningKind.Deliver, Now + delay, target, message);
        if (Network.Duplication > 0 && _random.NextDouble() < Network.Duplication)
        {
            Enqueue(HappeningKind.Deliver, Now + (2 * delay), target, message);
        }
    }
}
