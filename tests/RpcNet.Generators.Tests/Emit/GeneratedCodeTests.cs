using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace RpcNet.Generators.Tests.Emit;

public sealed class GeneratedCodeTests
{
    public static TheoryData<string> Names => [.. Sources.All.Keys];

    /// <summary>To update the snapshots, set RPCNET_ACCEPT_SNAPSHOTS=1.</summary>
    [Theory]
    [MemberData(nameof(Names))]
    public void Output_OfContract_EqualsSnapshot(string name)
    {
        var files = GeneratorHarness.Generate(GeneratorHarness.Compile(GeneratorHarness.Parse(Sources.All[name])));
        files.Remove(Generators.Emit.RestartMarker.FileName);
        var actual = new StringBuilder();

        // One snapshot shows what codecs look like. Other tests run them.
        foreach (var (file, text) in files.Where(f => name == "FourKinds" || f.Key != "RpcNet.Messages.g.cs").OrderBy(f => f.Key, StringComparer.Ordinal))
        {
            actual.Append("==> ").Append(file).Append('\n').Append(text);
        }

        actual.Replace($"\"{Generators.Emit.Names.Version}\"", "\"VERSION\"");
        var path = Path.Combine(
            Repository.Root, "tests", "RpcNet.Generators.Tests", "Snapshots", name + ".txt");
        if (Environment.GetEnvironmentVariable("RPCNET_ACCEPT_SNAPSHOTS") == "1")
        {
            File.WriteAllText(path, actual.ToString());
        }

        Assert.True(File.Exists(path), $"{path} is missing; run once with RPCNET_ACCEPT_SNAPSHOTS=1.");
        Assert.Equal(File.ReadAllText(path), actual.ToString(), ignoreLineEndingDifferences: true);
    }

    [Theory]
    [Tier(Tier.CI)]
    [MemberData(nameof(Names))]
    public void Output_WithEveryWarningOn_CompilesWithoutOne(string name)
    {
        var compilation = GeneratorHarness.Compile(GeneratorHarness.Parse(Sources.All[name]));
        GeneratorHarness.AssertCompiles(GeneratorHarness.WithGenerated(compilation));
    }

    [Fact]
    public async Task Output_WithMessagesOfAnotherAssembly_RegistersItsShapes()
    {
        var messages = GeneratorHarness.WithGenerated(GeneratorHarness.Compile(GeneratorHarness.Parse("""
            #pragma warning disable CS1591
            namespace Lib;
            [PolyType.GenerateShape] public partial record Item(int Id);
            """)).WithAssemblyName("Lib"));
        using var image = new MemoryStream();
        Assert.True(messages.Emit(image).Success);
        var contract = GeneratorHarness.Compile(GeneratorHarness.Parse("""
            #pragma warning disable CS1591
            [RpcNet.RpcService("s")]
            public interface IService
            {
                System.Threading.Tasks.Task PutAsync(Lib.Item item, System.Threading.CancellationToken cancellationToken);
            }
            """)).AddReferences(Messages.CompiledMessages.Save(image.ToArray()));
        Assert.Contains(
            "Resolve<global::Lib.Item>().Provider",
            GeneratorHarness.Generate(contract)["RpcNet.Shapes.g.cs"],
            StringComparison.Ordinal);
        GeneratorHarness.AssertCompiles(GeneratorHarness.WithGenerated(contract));
        Assert.Empty(await Analysis.AnalyzerHarness.AnalyzeAsync(contract));
    }

    [Theory]
    [InlineData("public record Item(int Id);", false)]
    [InlineData("[PolyType.GenerateShape] public partial record Item(int Id);", true)]
    [InlineData("[PolyType.GenerateShapeFor<int[][]>] internal partial class Witness;", true)]
    [InlineData("public partial class Outer { [PolyType.GenerateShapeFor<int[][]>] private partial class Witness; }", true)]
    public void Output_WithShapesOutsideOfContracts_KeepsThemInNativePrograms(string source, bool hasShapes)
    {
        var own = GeneratorHarness.Compile(GeneratorHarness.Parse("#pragma warning disable CS1591\n" + source)).WithAssemblyName("Lib");
        using var image = new MemoryStream();
        Assert.True(GeneratorHarness.WithGenerated(own).Emit(image).Success);
        var referring = GeneratorHarness.Compile().AddReferences(Messages.CompiledMessages.Save(image.ToArray()));

        Assert.All([own, referring], compilation =>
        {
            var text = GeneratorHarness.Generate(compilation).GetValueOrDefault("RpcNet.Shapes.g.cs", "");
            Assert.Equal(hasShapes, text.Replace("KeepShapes(", "Register(").Contains(".Register(", StringComparison.Ordinal));
        });

        // The file needs C# 11.
        var old = referring.AddSyntaxTrees(CSharpSyntaxTree.ParseText("", new CSharpParseOptions(LanguageVersion.CSharp10)));
        Assert.Empty(GeneratorHarness.Generate(old));
    }
}
