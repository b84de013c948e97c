using Microsoft.CodeAnalysis.CSharp;
using RpcNet.Generators.Contracts;
using RpcNet.Generators.Messages;
using RpcNet.Generators.Tests.Baseline;

namespace RpcNet.Generators.Tests.Messages;

public sealed class OwnSerializerTests
{
    private const string Json = "using System.Text.Json.Serialization;";
    private const string Contract = """[RpcService("s")] public interface IService { Task Send(X x); }""";
    private const string Context = "[RpcJson, JsonSerializable(typeof(X))] class C; public record X(int A);";

    private const string Message = """
        namespace Google.Protobuf { public interface IMessage<T>; public interface IBufferMessage; public class ByteString; }
        public partial class X : Google.Protobuf.IMessage<X> { public static int Parser, Descriptor; }
        """;

    private const string Bytes = "partial class X { public Google.Protobuf.ByteString B { get; set; } public const int BFieldNumber = ";

    [Theory]
    [InlineData("public record X(int A, List<X> B, Dictionary<string, object> C, byte[] D, DayOfWeek? E);", true)]
    [InlineData("public class X { [JsonInclude] public int A { get; private set; } public int B => A; }", true)]
    [InlineData("[JsonConverter(typeof(int))] public abstract class X;", true)]
    [InlineData("[JsonDerivedType(typeof(Y), 1)] public abstract record X; public record Y : X;", true)]
    [InlineData("public abstract class X;", false)]
    [InlineData("public struct X { private int _a; }", false)]
    [InlineData("public class X { public List<int> A { get; } = []; }", false)]
    [InlineData("public class X(int other) { public int A { get; set; } = other; }", false)]
    [InlineData("public class X : List<int> { public int Total { get; set; } }", false)]
    [InlineData("public record X(Dictionary<string, IDisposable> A);", false)]
    [InlineData("public record X(Action A);", false)]
    [InlineData("public record X(Exception A);", false)]
    [InlineData("public record X([property: System.Runtime.Serialization.IgnoreDataMember] string Password);", false)]
    public void Json_ThatIsNoGoodAdvice_Warns(string source, bool travels)
    {
        var model = ContractMessages.Of(Compile("[assembly: RpcJson(typeof(X))]" + source), default);
        Assert.Equal(travels, JsonTypes.CanTravel(model.Types, model.Find("X")!.Symbol));
        Assert.Equal(travels, model.Find("X")!.Losses.Count == 0);
    }

    [Fact]
    public void Context_OfAReferencedAssembly_IsUsed()
    {
        var library = BaselineProject.Compile(Json + Context).WithAssemblyName("Types").ToMetadataReference();
        var type = ContractMessages.Of(Compile("").AddReferences(library), default).Find("X")!;
        Assert.Equal("C", type.JsonContext?.Name);
    }

    [Fact]
    public async Task Baseline_WithProtobufByName_AcceptsTheSameFieldsOnly()
    {
        var byName = Message.Replace("Parser, Descriptor", "Other", StringComparison.Ordinal);
        const string Field = "partial class X { public int A { get; set; } public const int AFieldNumber = 1; }";
        var project = new BaselineProject(BaselineProject.Write(Compile(byName + Field)));

        Assert.DoesNotContain(await project.AnalyzeAsync(Compile(Message + Field)), static d => d.Contains("RPCNET021"));
        Assert.Contains(await project.AnalyzeAsync(Compile(Message + Field.Replace("int A ", "long A "))), static d => d.Contains("RPCNET021"));
    }

    [Fact]
    public async Task Baseline_WhenAProtobufFieldIsRenamed_AcceptsIt()
    {
        var project = new BaselineProject(BaselineProject.Write(Compile(Message + Bytes + "1; }")));
        var renamed = Bytes.Replace(" B ", " C ").Replace("BField", "CField");

        Assert.DoesNotContain(await project.AnalyzeAsync(Compile(Message + renamed + "1; }")), static d => d.Contains("RPCNET021"));
    }

    [Theory]
    [InlineData("public record X(int A);", Context, "as JSON of X")]
    [InlineData(Context, "[JsonSourceGenerationOptions(UseStringEnumConverter = true)]" + Context, "UseStringEnumConverter")]
    [InlineData("public record X(object A);", "public record X(string A);", "from object to string")]
    [InlineData(Message + Bytes + "1; }", Message + Bytes + "2; }", "field 2")]
    public async Task Baseline_WhenTheFormatChanges_ReportsIt(string before, string now, string change)
    {
        var project = new BaselineProject(BaselineProject.Write(Compile(before)));
        Assert.Empty(await project.AnalyzeAsync(Compile(before)));
        Assert.Contains(await project.AnalyzeAsync(Compile(now)), d => d.Contains(change, StringComparison.Ordinal));
    }

    private static CSharpCompilation Compile(string source) => BaselineProject.Compile(Json + source + Contract);
}
