using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using RpcNet.Descriptions;
using RpcNet.Generators;
using RpcNet.Generators.Tests.Messages;
using RpcNet.Testing;

namespace AspNetCore.Tests.GrpcAndHttp.Conversion;

/// <summary>Random message types, compiled with a service that makes and takes each of them.</summary>
public sealed class GeneratedTypes : IAsyncLifetime
{
    private Type _service = null!;
    private RpcTestHost _host = null!;

    public static int Seed => int.TryParse(Environment.GetEnvironmentVariable("RPCNET_JSON_SEED"), out var seed) ? seed : 1;

    public RpcServerDescription Description { get; private set; } = null!;

    /// <summary>The value that the service has last made or taken.</summary>
    public object Last => _service.GetField("Last")!.GetValue(null)!;

    internal TypeGenerator Generator { get; } = new TypeGenerator(Seed, Promise.Arrives).Generate(mixed: 5);

    internal List<(string Name, string Source, Promise Promise)> Types => Generator.Types;

    internal Site Site { get; private set; } = null!;

    internal RpcInvoker Channel => _host.Channel;

    public async ValueTask InitializeAsync()
    {
        _service = Compile().GetType("Service")!;
        _host = await RpcTestHost.StartAsync(builder => Call("Add", builder.Services.AddRpcNet()));
        Site = await Site.StartAsync(
            _host,
            "Development",
            builder => Call("Add", builder.Services.AddOpenApi().AddRpcNet()),
            app =>
            {
                Call("Map", app);
                app.MapOpenApi();
            });
        Description = await RpcServerDescription.GetAsync(_host.Channel, "generated/");

        void Call(string method, object argument) => _service.GetMethod(method)!.Invoke(null, [argument]);
    }

    public async ValueTask DisposeAsync()
    {
        await Site.DisposeAsync();
        await _host.DisposeAsync();
    }

    private Assembly Compile()
    {
        var source = $$"""
            using Microsoft.AspNetCore.Builder; using Microsoft.Extensions.DependencyInjection; using RpcNet.Hosting;
            {{TypeGenerator.Usings}} {{TypeSamples.Support}} {{string.Concat(Types.Select(static t => t.Source))}}
            [RpcService("generated")]
            public interface IService { {{Each("Task<#> Make#(); Task Take#(# value);")}} }
            public sealed class Service : IService
            {
                public static object Last;
                public static void Add(IRpcNetBuilder rpc) => rpc.AddService<IService, Service>();
                public static void Map(WebApplication app) => app.MapRpcService<IService>();
                {{Each("public Task<#> Make#() => Task.FromResult((#)(Last = #.Make()));")}}
                {{Each("public Task Take#(# value) => Task.FromResult(Last = value);")}}
            }
            """;
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(static path => Path.GetFileName(path) is not ("RpcNet.Generators.dll" or "RpcNet.AspNetCore.Tests.dll"))
            .Select(static path => MetadataReference.CreateFromFile(path));
        var compilation = CSharpCompilation.Create(
            "Generated", [CSharpSyntaxTree.ParseText(source)], references, new(OutputKind.DynamicallyLinkedLibrary));
        CSharpGeneratorDriver.Create(new ContractGenerator()).RunGeneratorsAndUpdateCompilation(compilation, out var complete, out _);
        using var image = new MemoryStream();
        Assert.Empty(complete.Emit(image).Diagnostics.Where(static d => d.Severity == DiagnosticSeverity.Error).Take(5));
        image.Position = 0;
        var assembly = new AssemblyLoadContext(name: null).LoadFromStream(image);
        RuntimeHelpers.RunModuleConstructor(assembly.ManifestModule.ModuleHandle);
        return assembly;

        string Each(string text) => string.Concat(Types.Select(t => text.Replace("#", t.Name)));
    }
}
