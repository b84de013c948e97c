using RpcNet.Hosting.Tests.Calls.Deployments;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Which workers may run a call, so that the <see cref="IdealQueue"/> has the same choices as RpcNet.</summary>
internal sealed class Routes(Farm farm)
{
    private readonly Dictionary<string, int> _owners = [];
    private readonly Dictionary<string, int> _substitutes = [];

    /// <summary>Makes one call with each key.</summary>
    public async Task FindOwnersAsync(int length)
    {
        var probes = farm.PlanMany(farm.Options.Keys, length, JobKind.Read);
        await farm.RunAsync(probes);
        foreach (var (key, worker) in FindStarts(probes))
        {
            _owners[key] = worker;
        }
    }

    /// <summary>Notes where the first worker's keys went while it was down.</summary>
    public void FindSubstitutes(List<Arrival> calls)
    {
        foreach (var (key, worker) in FindStarts(calls).Where(static start => start.Worker != 0))
        {
            _substitutes[key] = worker;
        }
    }

    public bool Allows(Arrival call, int worker, bool isFirstWorkerDown)
    {
        var isCanary = farm.Options.HasCanary && worker == farm.Options.Workers - 1;
        if (call.IsForCanary || call.Key is null)
        {
            return call.IsForCanary == isCanary;
        }

        if (_owners[call.Key] == 0 && isFirstWorkerDown)
        {
            return worker == _substitutes.GetValueOrDefault(call.Key, 1);
        }

        return worker == _owners[call.Key];
    }

    private IEnumerable<(string Key, int Worker)> FindStarts(List<Arrival> calls) =>
        from call in calls
        where call.Key is not null && !call.IsForCanary
        join start in farm.Starts on call.Job equals start.Job
        select (call.Key!, farm.Workers.FindIndex(w => w.Name == start.Worker));
}
