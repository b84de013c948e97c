using RpcNet.Cluster.Tests.Coordination.Support;

namespace RpcNet.Cluster.Tests.Coordination.Singletons;

/// <summary>Draws everything that a test cluster can do, apart from the cases that singletons.md excepts.</summary>
internal sealed class Accidents(JobCluster jobs, Random random, Store store, int staticQuorum)
{
    private const string Seed = "a";

    private readonly Members _members = jobs.Members;
    private string? _suspended;
    private bool _isSplit;
    private bool _clocksDiffer;
    private int _ended;

    private bool HasStatedQuorum => store == Store.Quorum && jobs.Number is not null;

    private string[] Awake => [.. _members.Running.Where(m => m != _suspended)];

    public async Task CauseAsync()
    {
        var victim = random.Next(2) == 0 && jobs.Holder is { } holder ? holder : Draw(Awake);
        var seconds = Draw([0, 0.3, 2, 6, 9, 14]);
        var running = _members.Running.Count();
        var accident = random.Next(15);
        _members.Tell($"accident {accident} at {victim}, for {seconds} s");
        await (accident switch
        {
            0 => RestartAsync([victim], jobs.KillAsync, seconds),
            1 => RestartAsync([victim], _members.Cluster.StopAsync, seconds),
            2 => jobs.PauseAsync(victim, seconds),
            3 or 4 => SplitAsync(running > 3 ? [victim, Draw(Awake)] : [victim]),
            5 when !HasStatedQuorum || running < (2 * staticQuorum) - 1 => jobs.AddAsync(),
            6 => _members.DrainAsync(victim, random.Next(2) == 0),
            7 when victim != Seed && running > Math.Max(2, staticQuorum) => EndAsync(victim, _members.Cluster.StopAsync),
            8 or 9 => _suspended is null ? SuspendAsync(victim) : WakeAsync(),
            10 => ChangeClockAsync(victim, Draw([-3600, -50, 50, 3600])),
            11 => RestartOthersAsync(victim, seconds),
            12 when HasStatedQuorum => CutOffAndRestartOthersAsync(jobs.Holder ?? victim),
            13 when _suspended is null => SleepThroughARunAsync(jobs.Holder ?? victim),
            _ => HealAsync(),
        });
    }

    public async Task EndAsync()
    {
        await HealAsync();
        await WakeAsync();
        foreach (var member in _members.Running)
        {
            await _members.DrainAsync(member, isDraining: false);
        }
    }

    private T Draw<T>(T[] choices) => choices[random.Next(choices.Length)];

    private async Task SleepThroughARunAsync(string member)
    {
        await SuspendAsync(member);
        await _members.AdvanceAsync(jobs.LeaseSeconds + 4);
        foreach (var other in Awake)
        {
            await _members.DrainAsync(other);
        }

        await WakeAsync();
    }

    private async Task CutOffAndRestartOthersAsync(string member)
    {
        await SplitAsync([member]);
        await RestartOthersAsync(member, 0);
    }

    private Task RestartOthersAsync(string member, double seconds) => RestartAsync([.. Awake.Except([member])], jobs.KillAsync, seconds);

    private async Task RestartAsync(string[] victims, Func<string, Task> end, double seconds)
    {
        // A seed that restarts behind a partition begins a second cluster, which only a stated quorum prevents.
        var seedMustMeet = store == Store.Quorum && !HasStatedQuorum;
        victims = seedMustMeet && _isSplit ? [.. victims.Except([Seed])] : victims;
        foreach (var victim in victims)
        {
            await EndAsync(victim, end);
        }

        await _members.AdvanceAsync(seconds);
        foreach (var victim in victims)
        {
            await _members.Cluster.StartAsync(victim);
        }

        await _members.AdvanceAsync(seedMustMeet && victims.Contains(Seed) ? 8 : 0);
    }

    private Task EndAsync(string member, Func<string, Task> end)
    {
        _ended++;
        NoteWhatMayBeForgotten();
        return end(member);
    }

    private Task ChangeClockAsync(string member, int seconds)
    {
        _members.Tell($"the time of day changes by {seconds} s");
        _clocksDiffer = true;
        NoteWhatMayBeForgotten();
        return _members.Cluster.ChangeTimeOfDayAsync(member, TimeSpan.FromSeconds(seconds));
    }

    private void NoteWhatMayBeForgotten() => jobs.MayForgetFence = store == Store.Quorum && _clocksDiffer && _ended >= staticQuorum - 1;

    private Task SuspendAsync(string member)
    {
        _members.Tell($"suspend {member}");
        _suspended = member;
        return jobs.SuspendAsync(member);
    }

    private async Task WakeAsync()
    {
        if (_suspended is { } member)
        {
            _members.Tell($"wake {member}");
            _suspended = null;
            await jobs.WakeAsync(member);
        }
    }

    private Task SplitAsync(string[] side)
    {
        _members.Tell($"cut off {string.Join(' ', side)}");
        _isSplit = true;
        jobs.Outside.OutageOf = member => side.Contains(member) ? Outage.Hangs : Outage.None;
        return _members.CutOffAsync(side);
    }

    private Task HealAsync()
    {
        _members.Tell("heal");
        _isSplit = false;
        jobs.Outside.OutageOf = static _ => Outage.None;
        return _members.Cluster.HealAsync();
    }
}
