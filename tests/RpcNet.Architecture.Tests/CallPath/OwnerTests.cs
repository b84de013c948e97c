using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using RpcNet.Architecture.Tests.Folders;

namespace RpcNet.Architecture.Tests.CallPath;

/// <summary>
/// The call path only moves a call along. Each mechanism owns its state, and a part doesn't know the type that holds it.
/// </summary>
[Tier(Tier.CI)]
public sealed class OwnerTests
{
    /// <summary>Without comments and empty lines.</summary>
    private const int MaxCodeLines = 450;

    private static readonly Lazy<List<Declaration>> Types = new(static () =>
        [.. Read("RpcNet.Core"), .. Read("RpcNet.Transports.Ngtcp2")]);

    [Theory]
    [InlineData("Dispatcher|IncomingCall", @"Slot(Gate|Grant|Queue|Mode)|MethodSlots|Overload\w+|MemoryGate")]
    [InlineData("ClientCall|AttemptLoop|Subchannel", "Slot(Lines|Turns|Tickets?)|OpenCalls|CallWait")]
    [InlineData("ClientCall|UnaryCall|StreamingCall|AttemptLoop|Subchannel|DirectSender|CallSetup", "IRpcFilter|ClientCallContext|ClientFilters")]
    public void CallPath_DoesNotKnowMechanisms(string path, string mechanisms) =>
        Assert.Empty(FindUses(Types.Value, path, mechanisms));

    [Theory]
    [InlineData(@"Server(Lanes?|\w*Call|Control)|InboundStreams|Connection(Parts|Caller|Errors|Gate|Memory)", "ServerConnection|RpcServer")]
    [InlineData("CallAdmission|SlotGate|OverloadGate", "Dispatcher")]
    [InlineData(@"\w+Attempt|RequestWriter|ResponseReader|LaneCalls|LargeResponses|StreamCalls", "ClientConnection")]
    [InlineData("ClientLanes|LaneRoom|UnarySender|ConnectionStatus|DrainWatch", "ClientConnection")]
    [InlineData("SlotWait|CallTracker", "AttemptLoop")]
    [InlineData("DirectSender", "Subchannel")]
    [InlineData(@"TcpStreams?|Tcp\w+Side|FrameSender|FrameReceiver|StreamTable|TcpLiveness", "TcpConnection")]
    [InlineData("ReceivingSide|SendingSide|StreamWindow", "Stream|Connection")]
    [InlineData("DatagramReceiver|Poller|LoopInbox|LoopSchedule", "EndpointLoop")]
    public void Part_DoesNotKnowItsParent(string parts, string parent) => Assert.Empty(FindUses(Types.Value, parts, parent));

    /// <summary>Partial files would hide the size of a type.</summary>
    [Fact]
    public void Type_HasOneFile() => Assert.Empty(FindSplitTypes(Types.Value.Where(static type => type.IsOfCallPath)));

    [Fact]
    public void Type_CanBeReadAtOnce() =>
        Assert.Empty(Types.Value.Where(static type => type.CodeLines > MaxCodeLines).Select(static type => type.Name));

    [Theory]
    [InlineData("Parent? _parent;")]
    [InlineData("int Size => Parent.Max;")]
    [InlineData("int Size => Factory.Create().Size;")]
    [InlineData("void Run() { var parent = Factory.Create(); }")]
    [InlineData("class Nested(Parent parent);")]
    public void Use_HoweverWritten_IsReported(string member)
    {
        var types = Read(
            "Sample",
            ("Part.cs", $"class Part {{ {member} }}"),
            ("Parent.cs", "class Parent { public const int Max = 1; public int Size; }"),
            ("Factory.cs", "static class Factory { public static Parent Create() => new(); }"));
        Assert.Equal(["Part uses Parent"], FindUses([.. types], "Part", "Parent"));
    }

    [Theory]
    [InlineData("class Piece; class Parent;", "Part")]
    [InlineData("class Part; class Holder;", "Parent")]
    public void Wall_OfARenamedType_IsReported(string source, string name) =>
        Assert.Equal([$"No type matches {name}"], FindUses([.. Read("Sample", ("A.cs", source))], "Part", "Parent"));

    [Fact]
    public void Type_InTwoFiles_IsReported() =>
        Assert.Equal(["Part"], FindSplitTypes(Read("Sample", ("A.cs", "partial class Part;"), ("B.cs", "partial class Part;"))));

    private static IEnumerable<Declaration> Read(string project) => Read(project, [.. ProjectSources.Read(project)]);

    private static IEnumerable<Declaration> Read(string project, params (string Path, string Text)[] files) =>
        from model in ProjectSources.Compile(project, files)
        from type in model.SyntaxTree.GetRoot().DescendantNodes(static n => n is not TypeDeclarationSyntax).OfType<TypeDeclarationSyntax>()
        select new Declaration(model, type);

    private static IEnumerable<string> FindSplitTypes(IEnumerable<Declaration> types) => types
        .Where(static type => type.Model.GetDeclaredSymbol(type.Syntax)!.DeclaringSyntaxReferences.Length > 1)
        .Select(static type => type.Name)
        .Distinct();

    /// <summary>Both lists have patterns of type names, separated by "|". Each must match a type, so that a wall survives a rename.</summary>
    private static IEnumerable<string> FindUses(List<Declaration> types, string users, string forbidden)
    {
        var missing =
            from pattern in Regex.Split($"{users}|{forbidden}", @"\|(?![^(]*\))")
            where !types.Exists(type => Matches(type.Name, pattern))
            select $"No type matches {pattern}";
        var uses =
            from user in types
            where Matches(user.Name, users)
            from use in ProjectSources.FindUses(user.Model, user.Syntax)
            where Matches(use.Type.Name, forbidden)
            select $"{user.Name} uses {use.Type.Name}";
        return missing.Union(uses);
    }

    private static bool Matches(string name, string pattern) => Regex.IsMatch(name, $"^({pattern})$");

    private sealed record Declaration(SemanticModel Model, TypeDeclarationSyntax Syntax)
    {
        public string Name => Syntax.Identifier.Text;

        public bool IsOfCallPath => Regex.IsMatch(Syntax.SyntaxTree.FilePath, "Internal|Transports");

        public int CodeLines => Syntax.DescendantTokens().DistinctBy(static t => t.GetLocation().GetLineSpan().StartLinePosition.Line).Count();
    }
}
