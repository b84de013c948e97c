using RpcNet.Serialization;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>Declares random types, compiles them and sends random values.</summary>
[Tier(Tier.CI)]
public sealed class GeneratedTypeTests(ITestOutputHelper output)
{
    public static TheoryData<int> Seeds => [.. AllSeeds];

    public static MatrixTheoryData<Home, int> Homes => new([Home.Source, Home.OtherAssembly], AllSeeds);

    private static IEnumerable<int> AllSeeds => Enumerable.Range(1, TestRun.IsNightly ? 10 : 1);

    [Theory]
    [MemberData(nameof(Homes))]
    public void AnyType_Sent_ArrivesEqualOrHasADiagnostic(Home home, int seed)
    {
        var types = new TypeGenerator((seed * 3) + (int)home, Promise.None).Generate(mixed: 30).Types;
        var compiled = new CompiledMessages(TypeSamples.Support + string.Concat(types.Select(t => t.Source)), types.Select(t => t.Name), home);
        var diagnosed = 0;
        AssertEach(types, type =>
        {
            if (compiled.LossesOf(type.Name) is [var diagnostic, ..])
            {
                diagnosed++;
                Assert.True(type.Promise > (home == Home.Source ? Promise.ArrivesFromSource : Promise.Arrives), diagnostic.ToString());
                return;
            }

            for (var i = 0; i < 5; i++)
            {
                compiled.WithValue(type.Name, CompiledMessages.AssertArrives<object>);
            }
        });
        output.WriteLine($"{types.Count} types, {diagnosed} with a diagnostic");
    }

    /// <summary>A type without a generated codec is written and read with Nerdbank.MessagePack and PolyType's shapes.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    public void TypeThatTheLibraryKeeps_Written_HasTheLibrarysBytes(int seed)
    {
        var types = new TypeGenerator(seed, Promise.SameBytes).Generate(mixed: 10).Types;
        var witness = string.Concat(types.Select(t => $"[GenerateShapeFor<{t.Name}>]")) + "partial class Witness;";
        var compiled = new CompiledMessages(TypeSamples.Support + string.Concat(types.Select(t => t.Source)) + witness, types.Select(t => t.Name), Home.Source);
        AssertEach(types, type =>
        {
            for (var i = 0; i < 5; i++)
            {
                compiled.WithValue(type.Name, AssertSameBytes<object>);
            }
        });
    }

    internal static void AssertSameBytes<T>(T value)
    {
        var shape = RpcShapes.Find<T>()!;
        Assert.StartsWith("PolyType.", shape.Provider.GetType().FullName, StringComparison.Ordinal);
        var expected = CompiledMessages.Library.Serialize(value, shape);
        Assert.Equal(expected, CompiledMessages.Write(MessagePackRpcSerializer.Default, value));
        Assert.Equal(State.Of(value), State.Of(CompiledMessages.Read<T>(MessagePackRpcSerializer.Default, expected)));
    }

    private static void AssertEach(List<(string Name, string Source, Promise Promise)> types, Action<(string Name, string Source, Promise Promise)> test)
    {
        var failures = types.Select(t => Record.Exception(() => test(t)) is { } e ? $"{t.Source}=> {e.Message}\n" : null).OfType<string>().ToList();
        Assert.True(failures.Count == 0, string.Join("\n", failures));
    }
}
