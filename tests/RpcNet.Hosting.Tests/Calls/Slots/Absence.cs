namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>The time during which a process is paused or a worker is down. The default is no time at all.</summary>
internal readonly record struct Absence(double From, double Until)
{
    public bool Contains(double time) => From <= time && time < Until;

    /// <summary>When something that is due at this time happens.</summary>
    public double Postpone(double time) => Contains(time) ? Until : time;
}
