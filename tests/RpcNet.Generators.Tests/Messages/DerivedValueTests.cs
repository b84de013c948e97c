using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RpcNet.Generators.Tests.Analysis;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>A base type, a contract and a derived type, each in its own assembly.</summary>
[Tier(Tier.CI)]
public sealed class DerivedValueTests
{
    private const string Contract = "[RpcService(\"s\")] public interface IZoo { Task Add(Animal[] all, CancellationToken t); }";
    private const string Dog = "public class Dog : Animal { public int Age { get; set; } }";

    private readonly AssemblyLoadContext _context = new(name: null);
    private readonly List<MetadataReference> _references = [];

    [Theory]
    [InlineData("", Dog)]
    [InlineData("", "public class Pet<T> : Animal { T _owner; } public class Dog : Pet<int>;")]
    [InlineData("[DerivedTypeShape(typeof(Cat))]", Dog)]
    [InlineData("[DerivedTypeShape(typeof(Cat))]", "public class Dog : Cat { public int Age; }")]
    public void DerivedType_ThatNoBuildSees_FailsAtTheSender(string attribute, string derived)
    {
        LoadBase(attribute);
        Load("Contract", Contract);
        Load("Derived", derived);
        Assert.All(CompiledMessages.Serializers, serializer =>
            Assert.Matches(@"own members would be lost.*writing Animal\[\]",
                Assert.Throws<RpcSerializationException>(() => Send(serializer, Find("Dog"))).Message));
    }

    [Theory]
    [InlineData("", "public class Dog : Animal;")]
    [InlineData(Dog, "")]
    [InlineData("", Dog + "public interface IUser : IZoo;")]
    public void DerivedType_WithAWarningOrWithoutState_IsSentAsItsBase(string besideContract, string elsewhere)
    {
        LoadBase();
        Load("Contract", Contract + besideContract);
        Load("Derived", elsewhere);
        var proxy = Proxy();
        Assert.All(CompiledMessages.Serializers, s =>
            Assert.All([Find("Dog"), Find("Cat"), proxy], t => Assert.Equal(Send(s, Find("Animal")), Send(s, t))));
    }

    [Fact]
    public async Task DerivedType_InAReferenceOfTheContract_IsReported()
    {
        Load("Base", "public class Animal;");
        Load("Derived", Dog);
        Assert.StartsWith("'Dog' may not arrive", Assert.Single(await AnalyzerHarness.AnalyzeAsync(Compile(Contract))).GetMessage());
    }

    private Type Proxy()
    {
        using var scope = _context.EnterContextualReflection();
        var proxy = AssemblyBuilder.DefineDynamicAssembly(new("Proxies"), AssemblyBuilderAccess.Run).DefineDynamicModule("Proxies")
            .DefineType("AnimalProxy", default, Find("Animal"));
        proxy.DefineField("_loader", typeof(object), System.Reflection.FieldAttributes.Private);
        return proxy.CreateType();
    }

    private byte[] Send(IRpcSerializer serializer, Type type)
    {
        var all = Array.CreateInstance(Find("Animal"), 1);
        all.SetValue(Activator.CreateInstance(type), 0);
        return CompiledMessages.Write(serializer, (dynamic)all);
    }

    private Type Find(string name) => _context.Assemblies.Select(a => a.GetType(name)).OfType<Type>().Single();

    private CSharpCompilation Compile(string source) =>
        GeneratorHarness.Compile(GeneratorHarness.Parse(AnalyzerHarness.Usings + source)).AddReferences(_references);

    private void LoadBase(string attribute = "") =>
        Load("Base", attribute + "public class Animal { public int Legs { get; set; } } public class Cat : Animal { public int Lives; }");

    private void Load(string name, string source)
    {
        var image = CompiledMessages.Emit(GeneratorHarness.WithGenerated(Compile(source).WithAssemblyName(name)), new());
        _references.Add(CompiledMessages.Save(image));
        RuntimeHelpers.RunModuleConstructor(_context.LoadFromStream(new MemoryStream(image)).ManifestModule.ModuleHandle);
    }
}
