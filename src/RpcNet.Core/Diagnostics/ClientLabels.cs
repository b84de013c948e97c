namespace RpcNet.Diagnostics;

/// <summary>
/// The labels of outgoing calls' metrics. An application can create a target for each customer or address, and build a
/// method's name at run time. Spans always have the real names.
/// </summary>
internal static class ClientLabels
{
    /// <summary>Far more methods than an application's contracts have.</summary>
    private const int MaxMethods = 1000;

    /// <summary>A pair has a series for each status. With five statuses each, a quarter of 2,000 series stays free.</summary>
    private const int MaxPairsOfMethodAndTarget = 300;

    private static readonly LabelLimit s_methods = new(MaxMethods);
    private static readonly LabelLimit s_targets = new(MaxPairsOfMethodAndTarget);
    private static readonly RpcPeer s_otherTarget = new(LabelLimit.Other, Port: null);

    public static string GetMethod(RpcMethod method) => s_methods.Apply(method.FullName);

    /// <param name="target">The call's target.</param>
    /// <param name="method">The result of <see cref="GetMethod"/>.</param>
    public static RpcPeer GetTarget(in RpcPeer target, string method) =>
        s_targets.Apply(target.Key, method) == LabelLimit.Other ? s_otherTarget : target;
}
