using RpcNet.Generators.Baseline;

namespace RpcNet.Generators.Tests.Baseline;

public sealed class ContractOptionTests
{
    [Theory]
    [InlineData("PreserveDateTime", "Task A(System.DateTime time);", true)]
    [InlineData("PreserveDateTime", "Task<System.DateTime?> A();", true)]
    [InlineData("PreserveDateTime", "IAsyncEnumerable<Visit[]> A();", true)]
    [InlineData("PreserveDateTime", "Task A(Dictionary<System.DateTime, int> counts);", true)]
    [InlineData("PreserveDateTime", "Task A(object any);", true)]
    [InlineData("PreserveDateTime", "[RpcError<LateException>(RpcStatusCode.Aborted)] Task A();", true)]
    [InlineData("PreserveDateTime", "Task A(Guest guest, System.DateTimeOffset time);", false)]
    [InlineData("AllowNullMembers", "Task A(Visit visit);", false)]
    public void Option_AddedOrRemoved_BreaksOnlyWhatChangesOnTheWire(string option, string method, bool breaks)
    {
        var without = Describe("", method);
        var with = Describe($", {option} = true", method);

        foreach (var (before, now) in new[] { (without, with), (with, without) })
        {
            var changes = ServiceComparer.Compare(before, now, "changed");
            Assert.Equal(breaks, changes.Count > 0);
            Assert.All(changes, static change => Assert.Equal(ChangeKind.Breaking, change.Kind));
            Assert.All(changes, change => Assert.Contains(option, change.Text));
            Assert.Empty(ServiceComparer.Compare(before, now, "other"));
        }
    }

    [Fact]
    public void Member_MadeNullable_IsSafeOnlyWithAllowNullMembers()
    {
        var before = Describe(", AllowNullMembers = true", "Task A(Guest guest);");
        var now = Describe(", AllowNullMembers = true", "Task A(Guest guest);", nameType: "string?");

        Assert.Empty(ServiceComparer.Compare(before, now, "changed"));
        Assert.Equal(ChangeKind.Breaking, Assert.Single(ServiceComparer.Compare(before, now, "other")).Kind);
    }

    private static ContractBaseline Describe(string option, string method, string nameType = "string") =>
        BaselineReader.Read(BaselineProject.Write(BaselineProject.Compile($$"""
            [RpcService("changed"{{option}})] public interface IChanged { {{method}} }
            [RpcService("other")] public interface IOther { {{method}} }
            public sealed record Guest({{nameType}} Name);
            public sealed record Visit(Guest Guest, System.DateTime At);
            public sealed class LateException : System.Exception { public System.DateTime Due { get; init; } }
            """)));
}
