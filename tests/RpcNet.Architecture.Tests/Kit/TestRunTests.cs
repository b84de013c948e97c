namespace RpcNet.Architecture.Tests.Kit;

public sealed class TestRunTests
{
    [Fact]
    public void Cover_OfAMatrix_HasEveryValueInFewRows()
    {
        var rows = TestRun.Cover(new MatrixTheoryData<int, bool, string?>([1, 2, 3, 4], [false, true], ["a", null]));

        Assert.Equal(["1 False a", "2 True ", "3 False a", "4 True "], rows.Select(static row => string.Join(' ', row.GetData())));
    }
}
