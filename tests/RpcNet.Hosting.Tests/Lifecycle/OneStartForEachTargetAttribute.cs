namespace RpcNet.Hosting.Tests.Lifecycle;

/// <summary>
/// Thins out a theory that combines each kind of target with the four ways to start a host. The targets take turns
/// with the ways, and the nightly run has the other rows.
/// </summary>
internal sealed class OneStartForEachTargetAttribute : TierAttribute
{
    public override Tier? Choose(FoundTest test)
    {
        // The theory with three targets would leave this way out.
        if (test.Arguments is [TargetKind.Service, true, false])
        {
            return Tier.Everyday;
        }

        var turn = (int)(TargetKind)test.Arguments[0]! + (test.Arguments[^1] is "other" ? 2 : 0);
        var way = (test.Arguments[1] is true ? 1 : 0) + (test.Arguments[2] is true ? 2 : 0);
        return turn % 4 == way ? Tier.Everyday : Tier.Nightly;
    }
}
