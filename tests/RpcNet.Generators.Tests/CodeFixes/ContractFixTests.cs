using Microsoft.CodeAnalysis.CodeFixes;
using static RpcNet.Generators.Tests.CodeFixes.FixWorkspace;

namespace RpcNet.Generators.Tests.CodeFixes;

[Tier(Tier.CI)]
public sealed class ContractFixTests
{
    private const string Token = "CancellationToken cancellationToken = default";

    [Theory]
    [InlineData("void A();", $"Task AAsync({Token});")]
    [InlineData("IEnumerable<int> A(int a = 1);", $"Task<IEnumerable<int>> AAsync(int a = 1, {Token});")]
    [InlineData("Task<IAsyncEnumerable<int>> A();", $"IAsyncEnumerable<int> A({Token});")]
    [InlineData("int A(params int[] a);", "Task<int> AAsync(params int[] a);")]
    [InlineData("Task A(int cancellationToken);", "Task A(int cancellationToken, CancellationToken cancellationToken2 = default);")]
    [InlineData("Task A(CancellationToken t, int a = 1);", "Task A(int a = 1, CancellationToken t = default);")]
    [InlineData("Task A(CancellationToken t, params int[] a);", "Task A(int[] a, CancellationToken t = default);")]
    [InlineData("Task A(in int a, scoped ReadOnlySpan<byte> b);", $"Task A(int a, byte[] b, {Token});")]
    [InlineData("void A(ref int a);", $"Task<int> AAsync(int a, {Token});")]
    [InlineData("bool A(int a, out long total);", $"Task<(bool Result, long Total)> AAsync(int a, {Token});")]
    [InlineData("void A(\n        int a, // kept\n        out int b);", $"Task<int> AAsync(\n        int a, // kept\n        {Token});")]
    [InlineData("int P { get; set; }", $"Task<int> GetPAsync({Token});\n\n    Task SetPAsync(int value, {Token});")]
    [InlineData("int this[int @in] { get; }", $"Task<int> GetItemAsync(int @in, {Token});")]
    [InlineData("Task AAsync() => null; Task A();", $"Task AAsync() => null; Task A({Token});")]
    [InlineData("Task A(); Task A(CancellationToken t) => A();", "Task A(); Task A(CancellationToken t) => A();")]
    public async Task Member_Fixed_HasContractSignature(string before, string after)
    {
        var workspace = new FixWorkspace([Contract(before)]);
        Assert.Equal(Contract(after), (await workspace.FixAsync(scope: null))[0]);
        if (TestRun.IsNightly)
        {
            await workspace.AssertReportsAsync();
        }
    }

    [Theory]
    [InlineData("Task A(int id); Task A(int id, int page);", "[RpcMethod(Name = \"AByPage\")]")]
    [InlineData("Task A(int id); Task A(Guid id);", "[RpcMethod(Name = \"AByGuid\")]")]
    [InlineData("Task A(); Task A(int größe);", "[RpcMethod(Name = \"AByInt32\")]")]
    [InlineData("Task A(); Task AAsync(); Task A2();", "[RpcMethod(Name = \"A3\")]")]
    [InlineData("Task A(); [RpcMethod(Idempotent = true, Name = \"A\")] Task B();", "[RpcMethod(Name = \"B2\", Idempotent = true)]")]
    [InlineData("int Get(int id); Task<int> GetAsync(int id);", "Task<int> GetByIdAsync(")]
    public async Task WireName_Taken_GetsReadableName(string members, string expected) =>
        Assert.Contains(expected, (await new FixWorkspace([Contract(members)]).FixAsync())[0], StringComparison.Ordinal);

    [Fact]
    [Tier(Tier.Nightly)]
    public async Task Overloads_OfEveryForm_Build()
    {
        string[] returns = ["void", "int", "Task", "ValueTask<int>"];
        string[] lists =
        [
            "", "int a", "in int a", "int a, int b = 1", "params int[] a", "ReadOnlySpan<int> a", "CancellationToken t",
            "int a, CancellationToken t", "CancellationToken t, int a", "int a, out int result", "ref long a", "out string a",
            "CancellationToken t, out int a", "CancellationToken t, params int[] a",
        ];
        var methods = returns.SelectMany((type, i) => lists.Select(list => $"{type} GetP{i % 2}{(i < 2 ? "" : "Async")}({list})")).ToList();
        var contract = Contract(string.Concat(methods.Select(m => m + ";\n")) + "int P0 { get; set; }");
        var bodies = string.Concat(methods.Select(m => $"public {m} => throw null;\n"));
        var service = $"class C : IA {{ {bodies} public int P0 {{ get; set; }} }}";
        var workspace = new FixWorkspace([contract, Usings + service]);
        await workspace.FixAsync();
        await workspace.AssertReportsAsync();
    }

    [Theory]
    [TierData(Tier.Nightly, "RPCNET001")]
    [TierData(Tier.Nightly, "RPCNET002")]
    [TierData(Tier.Nightly, "RPCNET003")]
    [InlineData("RPCNET004")]
    [TierData(Tier.Nightly, "RPCNET006")]
    [TierData(Tier.Nightly, "RPCNET007")]
    public async Task PartialAndInherited_FixedFromAnyRule_Build(string rule)
    {
        var workspace = new FixWorkspace([
            Contract("Task A(); Task AAsync(); new Task Same();", bases: " : IBase<int>"),
            "public partial interface IA { void B(in int a); }",
            Usings + "public interface IBase<T> { T P { get; } Task A(T a); Task A(T a, T b); Task Same(); }",
        ]);
        await workspace.FixAsync(FixAllScope.Document, rule);
        await workspace.AssertReportsAsync();
    }

    [Theory]
    [InlineData(FixAllScope.Document, 1)]
    [InlineData(FixAllScope.Project, 2)]
    [InlineData(FixAllScope.Solution, 3)]
    public async Task FixAll_InScope_ConvertsOnlyItsContracts(FixAllScope scope, int count)
    {
        var workspace = new FixWorkspace([Contract("void A();"), Contract("void A();", "IB")], [Contract("void A();", "IC")]);
        Assert.Equal(count, (await workspace.FixAsync(scope)).Count(text => !text.Contains("void", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Base_InAnotherProject_IsConverted()
    {
        var workspace = new FixWorkspace(["public interface IBase { int A(); }"], [Contract("", bases: " : IBase")]);
        await workspace.FixAsync();
        await workspace.AssertReportsAsync();
    }

    [Theory]
    [InlineData(" : IA", "Task Get(string name);")]
    [InlineData(" : IPlain, IA", "")]
    [InlineData(" : IA, IB", "", "RPCNET004")]
    public async Task ContractThatBuilds_InheritedByBrokenOne_IsUnchanged(string bases, string members, params string[] remaining)
    {
        string[] deployed = [Contract($"Task Get(int id, {Token});"), Contract($"Task Get(Guid id, {Token});", "IB")];
        var plain = Usings + "public interface IPlain { Task Get(long key); }";
        var workspace = new FixWorkspace([.. deployed, plain, Contract(members, "IC", bases)]);
        Assert.Equal(deployed, (await workspace.FixAsync(rule: "RPCNET004"))[..2]);
        await workspace.AssertReportsAsync(remaining);
    }

    [Theory]
    [InlineData("Task A<T>(T a);", "RPCNET005")]
    [InlineData("event Action E;", "RPCNET006")]
    [InlineData("void A(Action a);", "RPCNET003")]
    [InlineData("void A(Span<byte> a);", "RPCNET003")]
    [InlineData("ref int A();", "RPCNET002")]
    public async Task Member_WithoutEquivalent_KeepsItsError(string member, string rule)
    {
        var workspace = new FixWorkspace([Contract(member + " int B(); int C { get; }")]);
        await workspace.FixAsync();
        await workspace.AssertReportsAsync(rule);
    }

    [Fact]
    public async Task Layout_Fixed_IsKeptAndUsingsAreAdded()
    {
        const string Before = """
            using System.Threading.Tasks;

            [RpcNet.RpcService("a")]
            public interface IA
            {
                #region Reading
                /// <summary>Counts.</summary>
                [System.Obsolete]
                int Count { get; } // cheap
                #endregion

                Task Find(int  id); // by id

                /// <param name="name">The name.</param>
                /// <returns>Nothing.</returns>
                Task Find(
                    string name, // exact
                    int page /* from 0 */);
            }
            """;
        const string After = $$"""
            using System.Threading;
            using System.Threading.Tasks;
            using RpcNet;

            [RpcNet.RpcService("a")]
            public interface IA
            {
                #region Reading
                /// <summary>Counts.</summary>
                [System.Obsolete]
                Task<int> GetCountAsync({{Token}}); // cheap
                #endregion

                Task Find(int  id, {{Token}}); // by id

                /// <param name="name">The name.</param>
                /// <param name="cancellationToken">Cancels the call.</param>
                /// <returns>Nothing.</returns>
                [RpcMethod(Name = "FindByNameAndPage")]
                Task Find(
                    string name, // exact
                    int page, /* from 0 */
                    {{Token}});
            }
            """;
        Assert.Equal(After, (await new FixWorkspace([Before]).FixAsync())[0], ignoreLineEndingDifferences: true);
    }

    internal static string Contract(string members, string name = "IA", string bases = "") =>
        $"{Usings}[RpcService(\"{name}\")]\npublic partial interface {name}{bases}\n{{\n    {members}\n}}";
}
