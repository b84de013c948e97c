namespace RpcNet.TestKit;

/// <summary>Leaves out a test that a class inherits from a suite. Unlike a skipped test, it could run on no machine.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class NotApplicableAttribute(string method, string reason) : TierAttribute
{
    public string Reason => reason;

    public override Tier? Choose(FoundTest test) => test.Method.Name == method ? null : Tier.Everyday;
}
