using RpcNet.Generators.Emit;

namespace RpcNet.Generators.Tests.HotReload;

/// <summary>Exactly the edits of a contract's shape change the constant that Hot Reload can't apply.</summary>
public sealed class RestartMarkerTests
{
    private string _domain = EditedProgram.Domain;
    private string _contracts = EditedProgram.Contracts;

    [Fact]
    public void Marker_AfterAnEditOfTheShape_Changes() => Assert.All(EditedProgram.OfShape, edit => Assert.True(ChangesMarker(edit)));

    [Fact]
    public void Marker_AfterAnEditOfCode_Stays() => Assert.All(EditedProgram.OfCode, edit => Assert.False(ChangesMarker(edit)));

    private bool ChangesMarker((string From, string To) edit)
    {
        Assert.Contains(edit.From, _domain + _contracts, StringComparison.Ordinal);
        var before = Generate();
        _domain = _domain.Replace(edit.From, edit.To, StringComparison.Ordinal);
        _contracts = _contracts.Replace(edit.From, edit.To, StringComparison.Ordinal);
        return Generate() != before;
    }

    private string Generate()
    {
        var domain = GeneratorHarness.Compile(GeneratorHarness.Parse(_domain)).WithAssemblyName("Domain");
        var contracts = GeneratorHarness.Compile(GeneratorHarness.Parse(_contracts)).AddReferences(domain.ToMetadataReference());
        return GeneratorHarness.Generate(contracts)[RestartMarker.FileName];
    }
}
