using Microsoft.CodeAnalysis;
using RpcNet.Generators.Baseline;
using static RpcNet.Generators.Tests.Baseline.BaselineProject;

namespace RpcNet.Generators.Tests.Baseline;

public sealed class BaselineFileTests
{
    private const string Service = "[RpcService(\"s\")] interface IService { Task A(Order order); }";
    private const string Source = Service + "record Order(int Id, string? Note = null);";
    private const string Written = """
        {
          "version": 2,
          "revision": 1,
          "services": {
            "s": {
              "A": {
                "kind": "Unary",
                "arguments": [
                  { "name": "order", "type": "Order" }
                ]
              }
            }
          },
          "types": {
            "Order": {
              "kind": "Object",
              "members": [
                { "name": "Id", "type": "int" },
                { "name": "Note", "type": "string?", "optional": true }
              ]
            }
          }
        }

        """;

    [Theory]
    [InlineData(Source)]
    [InlineData("class Order { public string? Note { get; init; } public required int Id { get; init; } }" + Service)]
    public void File_Written_DependsOnlyOnWhatTravels(string source) => Assert.Equal(Written.ReplaceLineEndings("\n"), Write(Compile(source)));

    [Fact]
    public async Task File_WithBomAndCrLf_IsRead() =>
        Assert.Empty(await new BaselineProject("\uFEFF" + Written.ReplaceLineEndings("\r\n")).AnalyzeAsync(Compile(Source)));

    [Theory]
    [InlineData(Written, " \n", "the file is empty")]
    [InlineData(Written, "{\n\"vers", "line 2: the file ends too early")]
    [InlineData("    \"s\"", "<<<<<<< HEAD\n\"s\"", "line 5: a merge conflict isn't resolved")]
    [InlineData("\"s\": {", "\"s\": {}, \"s\": {", "line 5: \"s\" appears twice")]
    [InlineData("Note", "Id", "line 19: \"Id\" appears twice")]
    [InlineData("\"Order\":", "\"Other\":", "line 9: \"Order\" isn't in \"types\"")]
    [InlineData("members", "member", "line 15: \"member\" isn't known here")]
    [InlineData("Object", "3", "line 15: the kind \"3\" isn't known")]
    [InlineData("true", "\"yes\"", "line 19: \"optional\" has a value of the wrong type")]
    [InlineData("\"optional\": true", "\"number\": 1e99", "line 19: \"number\" must be an integer")]
    [InlineData("2", "3", "it has version 3, but this release of RpcNet reads only 1 and 2")]
    public void File_Damaged_NamesTheCause(string from, string to, string cause) => Assert.Equal(
        cause, Assert.Throws<FormatException>(() => BaselineReader.Read(Written.Replace(from, to, StringComparison.Ordinal))).Message);

    [Fact]
    public void File_CutAnywhere_IsRefused() =>
        Assert.All(Enumerable.Range(0, Written.TrimEnd().Length), static length => Assert.Throws<FormatException>(() => BaselineReader.Read(Written[..length])));

    [Fact]
    public void Name_WithSpecialCharacters_IsKept() => Assert.Equal(
        ["odd\"\\\n"], BaselineReader.Read(BaselineJson.Write(new ContractBaseline { Services = { ["odd\"\\\n"] = [] } })).Services.Keys);

    [Theory]
    [InlineData(Written, "[RpcService(\"s\")] interface IService;", "RPCNET020")]
    [InlineData(Written, Service + "record Order(long Id, string? Note = null);", "RPCNET021")]
    [InlineData("", Source, "RPCNET023")]
    [InlineData(Written, "", "RPCNET024")]
    public async Task Diagnostic_OfNamedFile_NamesIt(string? text, string source, string id)
    {
        var project = new BaselineProject(text);
        Assert.Matches($"^{id} .*orders.json", Assert.Single(await project.AnalyzeAsync(project.Generate(Compile(source)))));
    }

    [Theory]
    [InlineData(Written)]
    [InlineData(null)]
    public async Task Project_WithoutContracts_IgnoresTheFileOfAnother(string? text) => Assert.Empty(await new BaselineProject(text, BaselineSettings.SharedProperty).AnalyzeAsync(Compile("")));

    [Fact]
    public async Task Type_CompletedByAnotherGenerator_MatchesTheWrittenFile()
    {
        var source = Compile(Service + "partial record Order(int Id);");
        var project = new BaselineProject(Write(source));
        Assert.Empty(await project.AnalyzeAsync(project.Generate(source).AddSyntaxTrees(GeneratorHarness.Parse("partial record Order { public required int More; }"))));
    }

    [Fact]
    public async Task Type_OfAnotherAssembly_IsCompared()
    {
        Assert.Equal(
            ["RPCNET021 's/A' isn't compatible with orders.json: 'order.Total' changed from decimal to double. "
                + "If nothing that's deployed is affected, run 'dotnet build -p:RpcNetWriteContract=true'."],
            await new BaselineProject(Write(WithLibrary("decimal"))).AnalyzeAsync(WithLibrary("double")));

        static Compilation WithLibrary(string type)
        {
            using var image = new MemoryStream();
            var library = Compile($"#pragma warning disable\npublic class Order {{ public {type} Total {{ get; private set; }} }}");
            Assert.True(library.WithAssemblyName("Library").Emit(image).Success);
            return Compile(Service).AddReferences(MetadataReference.CreateFromImage(image.ToArray()));
        }
    }
}
