using System.Buffers;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Emit;
using Nerdbank.MessagePack;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Serialization;

namespace RpcNet.Generators.Tests.Messages;

/// <summary>Where the types are, seen from the contract.</summary>
public enum Home
{
    Source,
    OtherAssembly,
    OptimizedAssembly,
    ReferenceAssembly,
}

/// <summary>Message types that are compiled with a contract that sends each of them, and loaded.</summary>
internal sealed class CompiledMessages
{
    public static readonly MessagePackSerializer Library = new MessagePackSerializer().WithAssumedDateTimeKind(DateTimeKind.Utc);

    /// <summary>The generated code, and the library with the shapes of the generated code.</summary>
    public static readonly IRpcSerializer[] Serializers = [MessagePackRpcSerializer.Default, new MessagePackRpcSerializer(Library)];

    private readonly AssemblyLoadContext _context = new(name: null);
    private readonly Compilation _compilation;
    private readonly MessageModel _model;
    private readonly Assembly _types;

    public CompiledMessages(string source, IEnumerable<string> names, Home home, params string[] packages)
    {
        _context.Resolving += (context, name) =>
            packages.FirstOrDefault(p => Path.GetFileNameWithoutExtension(p) == name.Name) is { } path
                ? context.LoadFromAssemblyPath(path) : null;
        var methods = string.Concat(names.Select((n, i) => $"Task Send{i}({n} value);"));
        var types = GeneratorHarness.Parse(TypeGenerator.Usings + source, "Types.cs");
        var contract = GeneratorHarness.Compile(GeneratorHarness.Parse(TypeGenerator.Usings + $"[RpcService(\"s\")] public interface IService {{ {methods} }}"));
        contract = contract.AddReferences(packages.Select(p => MetadataReference.CreateFromFile(p)));
        Assembly? other = null;
        if (home == Home.Source)
        {
            contract = contract.AddSyntaxTrees(types);
        }
        else
        {
            var library = GeneratorHarness.Compile(types).WithAssemblyName("Types");
            var level = home == Home.OptimizedAssembly ? OptimizationLevel.Release : OptimizationLevel.Debug;
            var image = Emit(library.WithOptions(library.Options.WithOptimizationLevel(level)), new());
            other = _context.LoadFromStream(new MemoryStream(image));
            contract = contract.AddReferences(
                Save(home != Home.ReferenceAssembly ? image : Emit(library, new(metadataOnly: true, includePrivateMembers: false))));
        }

        GeneratorHarness.Driver().RunGeneratorsAndUpdateCompilation(contract, out _compilation, out var failures);
        Assert.Empty(failures.Where(d => d.Id.StartsWith("CS", StringComparison.Ordinal)).Select(d => d.Descriptor.Description + d.GetMessage()));
        var loaded = _context.LoadFromStream(new MemoryStream(Emit(_compilation, new())));
        RuntimeHelpers.RunModuleConstructor(loaded.ManifestModule.ModuleHandle);
        Types = [.. loaded.GetType("IService")!.GetMethods().Select(m => m.GetParameters()[0].ParameterType)];
        _types = other ?? loaded;
        _model = ContractMessages.Of(_compilation, CancellationToken.None);
    }

    /// <summary>The types, in the order of their names.</summary>
    public List<Type> Types { get; }

    /// <summary>The generator reads an assembly's code from its file.</summary>
    public static MetadataReference Save(byte[] image)
    {
        var path = Path.GetTempFileName();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => File.Delete(path);
        File.WriteAllBytes(path, image);
        return MetadataReference.CreateFromFile(path);
    }

    public List<Diagnostic> DiagnosticsOf(string name)
    {
        var all = new List<Diagnostic>();
        new MessageCheck(_compilation, _model).Check(new(_model.Find(name)!.Symbol, "Send", Location.None), all.Add);
        return all;
    }

    /// <summary>
    /// The diagnostics that say that something is or may be left out. Without any, a value arrives even where the build can't prove it.
    /// </summary>
    public List<Diagnostic> LossesOf(string name) =>
        DiagnosticsOf(name).FindAll(d => d.Id != "RPCNET039" || d.Properties.ContainsKey("SuspectedRule"));

    /// <summary>Calls a generic method of a test with the result of the type's method Make.</summary>
    public void WithValue(string name, Action<object> test)
    {
        var make = _types.GetType(name)!.GetMethod("Make")!;
        test.Method.GetGenericMethodDefinition().MakeGenericMethod(make.ReturnType)
            .Invoke(null, BindingFlags.DoNotWrapExceptions, null, [make.Invoke(null, null)], null);
    }

    public static void AssertArrives<T>(T value)
    {
        foreach (var (writer, reader) in Serializers.SelectMany(w => Serializers.Select(r => (w, r))))
        {
            Assert.Equal(State.Of(value), State.Of(Read<T>(reader, Write(writer, value))));
        }
    }

    public static byte[] Write<T>(IRpcSerializer serializer, T value)
    {
        var buffer = new ArrayBufferWriter<byte>(1);
        serializer.Serialize(buffer, value);
        return buffer.WrittenSpan.ToArray();
    }

    public static T Read<T>(IRpcSerializer serializer, byte[] bytes) => RpcMarshaller.Value<T>().Read(serializer, bytes);

    public static byte[] Emit(Compilation compilation, EmitOptions options)
    {
        using var image = new MemoryStream();
        var errors = compilation.WithOptions(compilation.Options.WithGeneralDiagnosticOption(ReportDiagnostic.Suppress)).Emit(image, options: options).Diagnostics
            .Where(d => d.Severity == DiagnosticSeverity.Error).Take(5)
            .Select(d => $"{d}: {d.Location.SourceTree?.GetText().Lines.GetLineFromPosition(d.Location.SourceSpan.Start)}");
        Assert.True(!errors.Any(), string.Join("\n", errors));
        return image.ToArray();
    }
}
