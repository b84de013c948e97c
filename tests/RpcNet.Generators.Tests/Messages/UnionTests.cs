using Microsoft.CodeAnalysis;
using RpcNet.Serialization;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>The unions of C#. They travel only as their JSON, or with a converter.</summary>
[Tier(Tier.CI)]
public sealed class UnionTests
{
    private const string Cases = "public record Cat(string Name); public record Dog(int Age);";

    [Theory]
    [InlineData(Home.Source, "public union X(Cat, int);")]
    [InlineData(Home.OtherAssembly, "public union X(Cat, int);")]
    [InlineData(Home.ReferenceAssembly, "public union X(Cat, int);")]
    [InlineData(Home.Source, "public record X(List<Y?> All); public union Y(Cat, Dog);")]
    [InlineData(Home.Source, "[GenerateShape] public partial record X(Y A); public union Y(Cat, Dog);")]
    [InlineData(Home.Source, "[DerivedTypeShape(typeof(Z))] public record X; public record Z(Y A) : X; public union Y(Cat, Dog);")]
    public void Union_InAMessage_IsAnErrorThatNamesTheAlternative(Home home, string source)
    {
        var error = Assert.Single(new CompiledMessages(Cases + source, ["X"], home).DiagnosticsOf("X"));

        Assert.Equal(("RPCNET033", DiagnosticSeverity.Error), (error.Id, error.DefaultSeverity));
        Assert.Contains("RpcJson", error.GetMessage(), StringComparison.Ordinal);
    }

    [Fact]
    public void Union_InAMemberOfAPackage_IsAWarningAndFailsTheCall()
    {
        const string Source = "public record X(Y? A) { public static X Make() => new(new Y(1)); } public union Y(Cat, int);";
        var compiled = new CompiledMessages(Cases + Source, ["X"], Home.OtherAssembly);

        Assert.Equal("RPCNET039", Assert.Single(compiled.DiagnosticsOf("X")).Id);
        Assert.Throws<RpcSerializationException>(() => compiled.WithValue("X", CompiledMessages.AssertArrives<object>));
    }

    [Theory]
    [InlineData("public union X(Cat, int, string);", null)]
    [InlineData("public union X(Cat, Dog);", "RPCNET039")]
    [InlineData("public union X(Y, int); public class Y { public int A { get; private set; } public void Add() => A++; }", "RPCNET033")]
    public void Union_AsJson_HasItsCasesChecked(string source, string? id) =>
        Assert.Equal(id, new CompiledMessages($"{Cases} [RpcJson] {source}", ["X"], Home.Source).DiagnosticsOf("X").SingleOrDefault()?.Id);
}
