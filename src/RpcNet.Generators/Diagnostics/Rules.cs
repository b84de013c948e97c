using Microsoft.CodeAnalysis;

namespace RpcNet.Generators.Diagnostics;

/// <summary>All diagnostics. Each has a page in docs/reference/diagnostics.</summary>
internal static class Rules
{
    private const string Category = "RpcNet";
    private const string HelpFolder = "docs/reference/diagnostics/";

    public static readonly DiagnosticDescriptor MissingCancellationToken = Create(
        "RPCNET001",
        DiagnosticSeverity.Info,
        "Contract method has no CancellationToken parameter",
        "'{0}' has no CancellationToken parameter, so callers can't cancel it");

    public static readonly DiagnosticDescriptor UnsupportedReturnType = Create(
        "RPCNET002",
        DiagnosticSeverity.Error,
        "Contract method has an unsupported return type",
        "'{0}' returns '{1}', but a contract method must return ValueTask, ValueTask<T>, Task, Task<T> or IAsyncEnumerable<T>");

    public static readonly DiagnosticDescriptor UnsupportedParameter = Create(
        "RPCNET003",
        DiagnosticSeverity.Error,
        "Contract method has an unsupported parameter",
        "Parameter '{0}' of '{1}' isn't supported: {2}");

    public static readonly DiagnosticDescriptor Overload = Create(
        "RPCNET004",
        DiagnosticSeverity.Error,
        "Overloaded contract methods have the same wire name",
        "The overloads of '{0}' have the same wire name '{1}'. Rename one, or add [RpcMethod(Name = \"...\")] to it.");

    public static readonly DiagnosticDescriptor GenericMethod = Create(
        "RPCNET005",
        DiagnosticSeverity.Error,
        "Contract method is generic",
        "'{0}' is generic, but the server can't know which types callers will use");

    public static readonly DiagnosticDescriptor UnsupportedMember = Create(
        "RPCNET006",
        DiagnosticSeverity.Error,
        "Contract has a member that isn't a method",
        "'{0}' is {1}, but a contract can only have asynchronous instance methods");

    public static readonly DiagnosticDescriptor DuplicateWireName = Create(
        "RPCNET007",
        DiagnosticSeverity.Error,
        "Contract methods have the same wire name",
        "'{0}' has the wire name '{1}', which '{2}' already uses");

    public static readonly DiagnosticDescriptor InvalidName = Create(
        "RPCNET008",
        DiagnosticSeverity.Error,
        "Wire name is invalid",
        "The {0} name '{1}' is invalid. Use 1 to 200 printable ASCII characters without '/' and spaces.");

    public static readonly DiagnosticDescriptor SeveralStreams = Create(
        "RPCNET009",
        DiagnosticSeverity.Error,
        "Contract method has more than one stream parameter",
        "'{0}' has more than one Stream or IAsyncEnumerable<T> parameter, but a call has at most one stream in each direction");

    public static readonly DiagnosticDescriptor MissingShape = Create(
        "RPCNET010",
        DiagnosticSeverity.Error,
        "Message type has no [GenerateShape]",
        "'{0}' can't be serialized, but '{1}' uses it. Make it partial and add [GenerateShape].");

    public static readonly DiagnosticDescriptor MissingWitness = Create(
        "RPCNET011",
        DiagnosticSeverity.Error,
        "Message type needs [GenerateShapeFor]",
        "'{0}' has no shape, but '{1}' uses it. Add [GenerateShapeFor<{0}>] to a partial class of this project.");

    public static readonly DiagnosticDescriptor MisplacedRpcMethod = Create(
        "RPCNET012",
        DiagnosticSeverity.Warning,
        "[RpcMethod] has no effect here",
        "[RpcMethod] on '{0}' has no effect: {1}");

    public static readonly DiagnosticDescriptor GenericContract = Create(
        "RPCNET013",
        DiagnosticSeverity.Error,
        "Contract is generic",
        "'{0}' is generic or nested in a generic type, but a contract must define exactly one service");

    public static readonly DiagnosticDescriptor InaccessibleContract = Create(
        "RPCNET014",
        DiagnosticSeverity.Error,
        "Contract isn't accessible",
        "'{0}' and the types that contain it must be public or internal, because generated code implements it");

    public static readonly DiagnosticDescriptor GeneratedNameClash = Create(
        "RPCNET015",
        DiagnosticSeverity.Error,
        "Name of a generated type is already in use",
        "The generator creates '{1}' for '{0}', but {2} already has this name");

    public static readonly DiagnosticDescriptor UnserializableType = Create(
        "RPCNET016",
        DiagnosticSeverity.Error,
        "Type can't be serialized",
        "'{0}' can't be serialized, but '{1}' uses it: {2}");

    public static readonly DiagnosticDescriptor InvalidTimeout = Create(
        "RPCNET017",
        DiagnosticSeverity.Error,
        "TimeoutMilliseconds is negative",
        "'{0}' has TimeoutMilliseconds = {1}, but it must be 0 (no timeout of its own) or more");

    public static readonly DiagnosticDescriptor DuplicateService = Create(
        "RPCNET018",
        DiagnosticSeverity.Warning,
        "Contracts have the same service name",
        "'{0}' has the service name '{1}', which '{2}' already uses, so one server can't host both",
        WellKnownDiagnosticTags.CompilationEnd);

    public static readonly DiagnosticDescriptor ImpossibleResume = Create(
        "RPCNET019",
        DiagnosticSeverity.Error,
        "[RpcResume] isn't possible here",
        "[RpcResume] on '{0}' of '{1}' isn't possible: {2}");

    public static readonly DiagnosticDescriptor ImpossibleAffinityKey = Create(
        "RPCNET027",
        DiagnosticSeverity.Error,
        "[RpcAffinityKey] isn't possible here",
        "[RpcAffinityKey] on '{0}' of '{1}' isn't possible: {2}");

    private const string HowToAccept = " If nothing that's deployed is affected, run 'dotnet build -p:RpcNetWriteContract=true'.";

    public static readonly DiagnosticDescriptor BaselineMethodRemoved = Create(
        "RPCNET020",
        DiagnosticSeverity.Error,
        "Contract change breaks callers: method removed",
        "The method '{0}' is in {1} but no longer in the contract. Deployed callers will get Unimplemented." + HowToAccept);

    public static readonly DiagnosticDescriptor BaselineChanged = Create(
        "RPCNET021",
        DiagnosticSeverity.Error,
        "Contract change breaks callers: signature or message changed",
        "'{0}' isn't compatible with {1}: {2}." + HowToAccept);

    public static readonly DiagnosticDescriptor BaselineUnreadable = Create(
        "RPCNET023",
        DiagnosticSeverity.Error,
        "Contract baseline can't be read",
        "{1} can't be read: {0}",
        WellKnownDiagnosticTags.CompilationEnd);

    public static readonly DiagnosticDescriptor BaselineServiceRemoved = Create(
        "RPCNET024",
        DiagnosticSeverity.Error,
        "Contract change breaks callers: service removed",
        "The service '{0}' is in {1} but not in this project. If it has moved to another project, move {1} along with it. "
        + "If projects share this folder, give each its own RpcNetContractFile. If it's gone, deployed callers will get Unimplemented."
        + HowToAccept,
        WellKnownDiagnosticTags.CompilationEnd);

    public static readonly DiagnosticDescriptor BaselineWithoutMessages = Create(
        "RPCNET025",
        DiagnosticSeverity.Info,
        "Contract baseline doesn't cover messages",
        "{1} has version 1, so the messages of '{0}' aren't compared. To upgrade it, run 'dotnet build -p:RpcNetWriteContract=true'.");

    public static readonly DiagnosticDescriptor UnknownDerivedType = Create(
        "RPCNET030",
        DiagnosticSeverity.Error,
        "Derived type is serialized as its base type",
        "'{0}' derives from '{1}', which '{2}' uses, and doesn't arrive there as itself. To send it, {3}. "
        + Findings.Accept("RPCNET030"));

    public static readonly DiagnosticDescriptor MissingMessagePack = Create(
        "RPCNET031",
        DiagnosticSeverity.Error,
        "Message type needs the package RpcNet.Serialization.MessagePack",
        "'{0}' has attributes of MessagePack-CSharp, and '{1}' uses it. Add the package RpcNet.Serialization.MessagePack, which supports them.");

    public static readonly DiagnosticDescriptor IgnoreMemberWithoutEffect = Create(
        "RPCNET032",
        DiagnosticSeverity.Error,
        "[IgnoreMember] has no effect here",
        "'{0}' is sent with '{1}' although it has [IgnoreMember], which only works on types with [MessagePackObject] and without [GenerateShape]. "
        + "Change the attributes of '{2}', or add [PropertyShape(Ignore = true)] to the member.");

    public static readonly DiagnosticDescriptor LostMember = Create(
        "RPCNET033",
        DiagnosticSeverity.Error,
        "Member doesn't arrive as it was sent",
        "'{0}' doesn't arrive as it was sent: {1}");

    public static readonly DiagnosticDescriptor HiddenMember = Create(
        "RPCNET034",
        DiagnosticSeverity.Error,
        "Member is hidden from another serializer",
        "'{0}' has {1}. Add [IgnoreDataMember] to leave it out of calls, or [PropertyShape] to send it.");

    public static readonly DiagnosticDescriptor NeedsConverter = Create(
        "RPCNET035",
        DiagnosticSeverity.Error,
        "Type needs a converter",
        "'{0}' doesn't arrive as it was sent: {1}. " + AddConverter + " " + Findings.Accept("RPCNET035"));

    public const string AddConverter = "Add a converter: write a class M that implements PolyType's IMarshaler<{0}, string> (or another "
        + "type that travels), and add [assembly: TypeShapeExtension(typeof({0}), Marshaler = typeof(M))].";

    public static readonly DiagnosticDescriptor Unproven = Create(
        "RPCNET039",
        DiagnosticSeverity.Warning,
        "Value may not arrive as it was sent",
        "'{0}' may not arrive as it was sent: {1}. If a test shows that nothing is lost, suppress this warning.");

    public static readonly DiagnosticDescriptor LeaseNotDisposed = Create(
        "RPCNET040",
        DiagnosticSeverity.Warning,
        "WorkerLease isn't disposed",
        "The lease is never disposed, so its worker keeps looking busy. Declare it with 'using', or call HandOver() if someone else makes the call.");

    public static readonly DiagnosticDescriptor UntypedValue = Create(
        "RPCNET036",
        DiagnosticSeverity.Warning,
        "A value of type 'object' must be a simple value",
        "'{0}' can carry only null, scalars, JSON, and arrays, lists and dictionaries of those as 'object': {1}");

    public static readonly DiagnosticDescriptor JsonNeedsContext = Create(
        "RPCNET037",
        DiagnosticSeverity.Warning,
        "Type with [RpcJson] needs a JsonSerializerContext",
        "'{0}' travels as JSON, which needs a context with trimming and native AOT. In the project with its [RpcJson], add "
        + "[RpcJson, JsonSerializable(typeof({0}))] partial class RpcJsonContext : JsonSerializerContext.");

    public static readonly DiagnosticDescriptor InvalidError = Create(
        "RPCNET041",
        DiagnosticSeverity.Error,
        "Exception can't be a declared error",
        "'{0}' can't be a declared error: {1}");

    public static readonly DiagnosticDescriptor LostErrorData = Create(
        "RPCNET042",
        DiagnosticSeverity.Error,
        "Data of a declared error isn't sent",
        "'{0}.{1}' isn't sent to the caller: {2}. Keep the value in a public auto-property. If it's computed or should stay on the server, add Ignore = [\"{1}\"] to [RpcError].");

    public static readonly DiagnosticDescriptor UndeclaredErrorSubclass = Create(
        "RPCNET043",
        DiagnosticSeverity.Error,
        "Subclass of a declared error loses its data",
        "'{1}' reaches the caller as '{0}', without '{2}'. To keep its type and data, {3}. " + Findings.Accept("RPCNET043"));

    public static readonly DiagnosticDescriptor MisplacedAttribute = Create(
        "RPCNET044",
        DiagnosticSeverity.Error,
        "Attribute belongs on the contract",
        "RpcNet doesn't read '{0}' on a service's class. Add it to '{1}'. " + Findings.Accept("RPCNET044"));

    public static readonly DiagnosticDescriptor StreamSubclass = Create(
        "RPCNET050",
        DiagnosticSeverity.Error,
        "Contract method uses a subclass of Stream",
        "'{0}' uses '{1}', but only a stream's bytes travel. Declare it as 'Stream'; the sender can still pass a '{1}'.");

    private static DiagnosticDescriptor Create(
        string id, DiagnosticSeverity severity, string title, string message, params string[] tags) =>
        new(
            id,
            title,
            message,
            Category,
            severity,
            isEnabledByDefault: true,
            description: null,
            helpLinkUri: $"{HelpFolder}{id}.md",
            customTags: tags);
}
