using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>The rows of tests that run for each kind of target.</summary>
public abstract class TargetTests
{
    public static TheoryData<TargetKind> All { get; } = new(Enum.GetValues<TargetKind>());

    /// <summary>The kinds that can have several servers.</summary>
    public static TheoryData<TargetKind> Several { get; } =
        new(TargetKind.Names, TargetKind.Cluster, TargetKind.Director, TargetKind.Service, TargetKind.Agents);

    protected static JobKind[] JobKinds { get; } = Enum.GetValues<JobKind>();

    protected static RpcCallContext Context => new RpcContextAccessor().Context!;
}
