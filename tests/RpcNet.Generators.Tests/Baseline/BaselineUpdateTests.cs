using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RpcNet.Generators.Baseline;
using RpcNet.Generators.Tests.Analysis;
using static RpcNet.Generators.Tests.Baseline.BaselineProject;

namespace RpcNet.Generators.Tests.Baseline;

public sealed class BaselineUpdateTests
{
    private const string Bank = "[RpcService(\"s\")] interface IBank { Task Pay(string from, string to); }";
    private const string Version1 = """{ "version": 1, "services": { "s": { "Pay": { "kind": "Unary", "arguments": ["string", "string"] } } } }""";
    private const string Events = "[RpcService(\"s\")] interface IFeed { Task Add(Event e); } record Paid(int Sum) : Event;";

    private static readonly string s_written = Write(Compile(Bank));

    [Theory]
    [InlineData("IBank", "IOther", "keep")]
    [InlineData("}", "Task Close(); }", "write")]
    [InlineData("string from", "string payer", "write")]
    [InlineData("from, string to", "to, string from", "error RPCNET021: 's/Pay' isn't compatible with orders.json: 'from' moved")]
    [InlineData("from, string to);", "to, string from); Task Close();", "error RPCNET021")]
    [InlineData("Pay", "Send", "error RPCNET020")]
    [InlineData(Bank, "", "error RPCNET024")]
    [InlineData(Bank, "#pragma warning disable RPCNET020\n[RpcService(\"s\")] interface IBank;", "keep")]
    public void Change_IsWritten_OnlyIfAllOfItIsSafe(string from, string to, string verdict) => Assert.StartsWith(
        verdict, new BaselineProject(s_written).Decide(Compile(Bank.Replace(from, to, StringComparison.Ordinal))), StringComparison.Ordinal);

    [Theory]
    [InlineData(Bank, "write")]
    [InlineData("", "keep")]
    public void File_Missing_IsWrittenForContracts(string source, string verdict) =>
        Assert.Equal(verdict, new BaselineProject(text: null).Decide(Compile(source)));

    [Theory]
    [InlineData(BaselineSettings.WarnProperty, "warning RPCNET024")]
    [InlineData(BaselineSettings.WriteProperty, "write")]
    [InlineData(BaselineSettings.SharedProperty, "keep")]
    public void Break_DependsOnTheBuild(string flag, string verdict)
    {
        var empty = Compile("");
        empty = empty.WithOptions(empty.Options.WithGeneralDiagnosticOption(ReportDiagnostic.Default));
        Assert.StartsWith(verdict, new BaselineProject(s_written, flag).Decide(empty), StringComparison.Ordinal);
    }

    [Fact]
    public void File_InAnotherForm_IsKeptWhileTheContractIsUnchanged()
    {
        string[] files = ["\uFEFF" + s_written.ReplaceLineEndings("\r\n"), WithoutRevision(s_written), Version1];
        Assert.All(files, static file => Assert.Equal("keep", new BaselineProject(file).Decide(Compile(Bank))));

        var grown = Compile(Bank.Replace("}", "Task Close(); }", StringComparison.Ordinal));
        Assert.All(files, file => Assert.Equal("write", new BaselineProject(file).Decide(grown)));
    }

    [Fact]
    public void File_WithAMergeConflict_IsKept() => Assert.Equal(
        "error RPCNET023: orders.json can't be read: line 1: a merge conflict isn't resolved",
        new BaselineProject("<<<<<<< HEAD\n" + s_written, BaselineSettings.WarnProperty).Decide(Compile(Bank)));

    [Theory]
    [InlineData("DEBUG")]
    [InlineData("!DEBUG")]
    [InlineData("RELEASE")]
    public async Task Code_OfOneConfiguration_GivesBothTheSameFile(string condition)
    {
        var source = $"{Bank}\n#if {condition}\n[RpcService(\"t\")] interface ITools {{ Task Reset(); }}\n#endif";
        Compilation[] builds = [With("DEBUG"), With("RELEASE")];
        var project = new BaselineProject(Write(builds[0]));
        foreach (var build in builds)
        {
            Assert.Equal("keep", project.Decide(build));
            Assert.Empty(await project.AnalyzeAsync(build));
        }

        Compilation With(string symbol) => GeneratorHarness.Compile(
            CSharpSyntaxTree.ParseText(AnalyzerHarness.Usings + source, GeneratorHarness.ParseOptions.WithPreprocessorSymbols(symbol)));
    }

    [Fact]
    public void JsonDerivedType_OnAConcreteClass_IsNewOnlyIfTheFileWouldHaveIt()
    {
        var file = Write(Compile(Events + "record Event;"));
        var now = Compile(Events + "[System.Text.Json.Serialization.JsonDerivedType(typeof(Paid), 1)] record Event;");
        Assert.StartsWith("error RPCNET021", new BaselineProject(file).Decide(now), StringComparison.Ordinal);
        Assert.Equal("write", new BaselineProject(WithoutRevision(file)).Decide(now));
    }

    [Theory]
    [InlineData("[RpcFallbackType(typeof(Paid))] record Event;", "names no derived types")]
    [InlineData("[RpcFallbackType(typeof(string)), DerivedTypeShape(typeof(Paid))] abstract record Event;", "its fallback type 'String' must be")]
    [InlineData("[RpcFallbackType(typeof(Event)), DerivedTypeShape(typeof(Paid))] abstract record Event;", "its fallback type 'Event' must be")]
    public async Task Fallback_ThatCannotBeUsed_StopsTheBuild(string declaration, string reason) => Assert.Contains(
        await AnalyzerHarness.AnalyzeAsync(Events + declaration),
        d => d.Id == "RPCNET016" && d.GetMessage(CultureInfo.InvariantCulture).Contains(reason, StringComparison.Ordinal));

    private static string WithoutRevision(string file) => file.Replace("\"revision\": 1,", "", StringComparison.Ordinal);
}
