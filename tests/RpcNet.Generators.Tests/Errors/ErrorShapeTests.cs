using System.Globalization;
using System.Runtime.Loader;
using System.Text.Json;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Emit;
using Microsoft.Extensions.Hosting;
using RpcNet.Generators.Tests.Analysis;
using RpcNet.Testing;

namespace RpcNet.Generators.Tests.Errors;

/// <summary>An exception arrives with its message and data, or the build says that it won't.</summary>
[Tier(Tier.CI)]
public sealed class ErrorShapeTests
{
    private const string Head = "#pragma warning disable CS1591, CS9107, CS9113, CS9124\n" + AnalyzerHarness.Usings;

    /// <summary>Members of a class with the parameters (string sku, int count).</summary>
    private static readonly (string Code, Warns Warns)[] States =
    [
        ("public string Sku { get; } = sku;", Warns.Never),
        ("public string Sku { get; } = \"x-\" + sku;", Warns.Never),
        ("public string Sku { get; private set; } = sku; public Guid Id { get; } = Guid.NewGuid();", Warns.Never),
        ("public string Sku { get; init; } = sku; public int Missing => Count - 1;", Warns.IfForeign),
        ("public readonly string Sku = sku;", Warns.Never),
        ("public string Sku => sku;", Warns.Never),
        ("readonly string _sku = sku; public string Sku => _sku;", Warns.Never),
        ("string _text = sku; public string Sku { get => _text; set => _text = value; }", Warns.Never),
        ("public string Sku { get => field.Trim(); } = sku;", Warns.Never),
        ("public string Sku => sku; readonly List<string> _all = [sku]; public IReadOnlyList<string> All => _all;", Warns.IfForeign),
        ("public string Sku => sku; readonly Guid _id = Guid.NewGuid(); public string Id => _id.ToString();", Warns.IfForeign),
        ("public string Sku => sku; public string? Hint => (string?)Data[\"hint\"];", Warns.Always),
        ("public string Secret() => sku;", Warns.Always),
    ];

    private static readonly (string Base, string Code)[] Messages =
    [
        ("Exception($\"{count} of {sku} at {Guid.NewGuid()}\")", ""),
        ("Exception", "public override string Message => $\"{Count} left\";"),
        ("Exception(sku)", "public override string Message => $\"{base.Message} ({Count})\";"),
        ("ArgumentException(\"bad\", sku)", ""),
        ("Coded<Guid>(Guid.NewGuid())", ""),
        ("RpcFaultException(RpcStatusCode.NotFound, sku)", ""),
    ];

    /// <summary>Whole classes named E, and how they're created.</summary>
    private static readonly (string Code, string New, Warns Warns)[] Classes =
    [
        ("E : Exception;", "new E()", Warns.Never),
        ("E(string message, Exception inner) : Exception(message, inner);", "new E(\"m\", new IOException())", Warns.Never),
        ("E(Uri uri) : Exception(uri.Host) { public int Port { get; } = uri.Port; }", "new E(new Uri(\"http://a:1\"))", Warns.Never),
        ("E : Exception { E() : base(\"m\") { } public int A { get; private init; } public static E Of() => new() { A = 1 }; }", "E.Of()", Warns.Never),
        ("E : Exception { public required string A { get; init; } public string? B { get; set; } = \"b\"; }", "new E { A = \"a\", B = null }", Warns.Never),
        ("E(List<E.Line> lines) : Exception { public record Line(int A); public IReadOnlyList<Line> Lines { get; } = lines; }", "new E([new(1)])", Warns.Never),
        ("E<T>(T key) : Exception { public T Key => key; }", "new E<int>(4)", Warns.Never),
        ("E(int a, DayOfWeek day = DayOfWeek.Friday, Guid g = default) : Exception($\"{day}\") { public int A => a; }", "new E(1, DayOfWeek.Monday)", Warns.Never),
        ("E(string sku) : Exception { public override string Message => $\"No {sku}\"; }", "new E(\"tea\")", Warns.IfForeign),
        ("E(string message) : Exception { public override string Message { get; } = message; }", "new E(\"m\")", Warns.Never),
        ("E(string message) : Exception { public override string Message => message; }", "new E(\"m\")", Warns.Never),
        ("E() : Coded<int>(1) { public new string Code { get; } = \"a\"; }", "new E()", Warns.Always),
    ];

    private enum Warns
    {
        Never,
        IfForeign,
        Always,
    }

    [Fact]
    [Tier(Tier.Nightly)]
    public Task Exception_OnARuntimeWithOtherFields_StillArrives() => new ChangedLibraries()
        .ChangeLiteral("RpcNet.Abstractions", "_message")
        .ChangeLiteral("RpcNet.Generators", "_paramName")
        .RunAsync($"*.{nameof(Exception_OfAnyShape_ArrivesEqualOrHasAWarning)}");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Exception_OfAnyShape_ArrivesEqualOrHasAWarning(bool isForeign)
    {
        var isAll = TestRun.IsNightly;
        var cases = States.SelectMany((s, i) => Messages.Where((_, j) => isAll || i % Messages.Length == j).Select(m =>
            (Code: $"E(string sku, int count) : {m.Base} {{ public int Count {{ get; }} = count; {s.Code} {m.Code} }}", New: "new E(\"tea\", 3)", s.Warns)))
            .Concat(Classes).ToList();
        var errors = GeneratorHarness.Parse(Head + "public abstract class Coded<T>(T code) : Exception { public T Code { get; } = code; }" + string.Concat(cases.Select(
            static (c, i) => $"namespace N{i} {{ public class {c.Code} public static class Sample {{ public static Exception New() => {c.New}; }} }}\n")));
        var source = GeneratorHarness.Compile(GeneratorHarness.Parse(Head + $$"""
            using Microsoft.Extensions.DependencyInjection;
            {{string.Concat(cases.Select(static (c, i) => $"[RpcError<N{i}.E{(c.Code[1] == '<' ? "<int>" : "")}>(Name = \"E{i}\")]\n"))}}
            [RpcService("s")] public interface IService { Task FailAsync(int i, CancellationToken token); }
            public class Service : IService
            {
                public static Exception[] Thrown = [{{string.Join(", ", cases.Select(static (_, i) => $"N{i}.Sample.New()"))}}];
                public static Action<Microsoft.Extensions.Hosting.HostApplicationBuilder> Add = b => b.Services.AddRpcNet().AddService<IService, Service>();
                public static Func<RpcInvoker, int, Task> Call = (invoker, i) => new ServiceClient(invoker).FailAsync(i, default);
                public Task FailAsync(int i, CancellationToken token) => throw Thrown[i];
            }
            """));
        var context = new AssemblyLoadContext(null);
        if (isForeign)
        {
            var library = GeneratorHarness.Compile(errors).WithAssemblyName("Library");
            context.LoadFromStream(Emit(library));
            source = source.AddReferences(MetadataReference.CreateFromStream(Emit(library, new(metadataOnly: true, includePrivateMembers: false))));
        }
        else
        {
            source = source.AddSyntaxTrees(errors);
        }

        var warnings = (await AnalyzerHarness.AnalyzeAsync(source)).Select(static d => d.GetMessage(CultureInfo.InvariantCulture)).ToList();
        var service = context.LoadFromStream(Emit(GeneratorHarness.WithGenerated(source))).GetType("Service")!;
        await using var host = await RpcTestHost.StartAsync(Get<Action<HostApplicationBuilder>>("Add"));

        await Assert.AllAsync(cases, async (c, i) =>
        {
            var hasWarning = warnings.Exists(w => w.StartsWith($"'N{i}.", StringComparison.Ordinal));
            Assert.Equal(c.Warns == Warns.Always || (isForeign && c.Warns == Warns.IfForeign), hasWarning);
            var thrown = Get<Exception[]>("Thrown")[i];
            var caught = await Assert.ThrowsAsync(thrown.GetType(), () => Get<Func<RpcInvoker, int, Task>>("Call")(host.Channel, i));
            Assert.Null(caught.InnerException);
            if (!hasWarning)
            {
                Assert.Equal(Show(thrown), Show(caught));
            }
        });

        T Get<T>(string name) => (T)service.GetField(name)!.GetValue(null)!;
    }

    [Theory]
    [InlineData("[RpcError<Exception>]", "", "RPCNET041")]
    [InlineData("[RpcError<TaskCanceledException>]", "", "RPCNET041")]
    [InlineData("[RpcError<E>]", "abstract class E : Exception;", "RPCNET041")]
    [InlineData("[RpcError<IOException>(RpcStatusCode.Unavailable)]", "", "RPCNET041")]
    [InlineData("[RpcError<IOException>(Ignore = [\"A\"])]", "", "RPCNET041")]
    [InlineData("[RpcError<IOException>, RpcError<FormatException>(Name = \"IO\")]", "", "RPCNET041")]
    [InlineData("[RpcError<E>]", "class E : Exception { public Action? A { get; } }", "RPCNET016")]
    [InlineData("[RpcError<E>(Ignore = [\"A\"])]", "class E : Exception { public Action? A { get; } }", "")]
    [InlineData("[RpcError<E>]", "class E : Exception { [System.Text.Json.Serialization.JsonIgnore(Condition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWriting)] public Action? A { get; } }", "")]
    [InlineData("[RpcError<E>]", "class E : Exception; class F : E { public int A { get; } }", "RPCNET043")]
    [InlineData("[RpcError<E>, RpcError<F>]", "class E : Exception; class F : E { public int A { get; } } class G : F;", "")]
    [InlineData("", "class S : IService { [RpcError<IOException>] public Task A(int a) => null!; }", "RPCNET044")]
    [InlineData("", "class S : IService { public Task A([RpcAffinityKey] int a) => null!; }", "RPCNET044")]
    [InlineData("", "class S : ServiceBase { public override Task A([System.ComponentModel.DataAnnotations.Range(1, 2)] int a) => null!; }", "RPCNET044")]
    public async Task Declaration_WithAMistake_IsReported(string attributes, string beside, string id) =>
        Assert.Equal(id, string.Join(",", await AnalyzerHarness.IdsAsync($"{attributes} Task A(int a);", beside)));

    private static string Show(Exception e) => JsonSerializer.Serialize(e.GetType().GetProperties()
        .Where(static p => p.Name is "Message" or "Status" || !p.DeclaringType!.IsAssignableFrom(typeof(RpcFaultException)))
        .Select(p => p.GetValue(e)).Concat(e.GetType().GetFields().Select(f => f.GetValue(e))));

    private static MemoryStream Emit(Compilation compilation, EmitOptions? options = null)
    {
        var image = new MemoryStream();
        Assert.Empty(compilation.Emit(image, options: options).Diagnostics.Where(static d => d.Severity == DiagnosticSeverity.Error));
        image.Position = 0;
        return image;
    }
}
