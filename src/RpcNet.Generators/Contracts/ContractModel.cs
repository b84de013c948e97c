using RpcNet.Generators.Errors;
using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Contracts;

/// <summary>A contract as the code writer needs it, without symbols.</summary>
/// <param name="Namespace">Escaped; empty for the global namespace.</param>
/// <param name="Interface">Fully qualified with <c>global::</c>.</param>
/// <param name="BaseName">The beginning of the generated names: "Compute" for <c>ICompute</c>.</param>
/// <param name="Accessibility">"public" or "internal".</param>
/// <param name="ServiceName">The name on the wire.</param>
/// <param name="ForeignShapes">Expressions for the shape providers of message types from other assemblies.</param>
internal sealed record ContractModel(
    string Namespace,
    string Interface,
    string BaseName,
    string Accessibility,
    string ServiceName,
    EquatableArray<MethodModel> Methods,
    EquatableArray<string> ForeignShapes)
{
    /// <summary>What a trimmed application must keep to validate the arguments.</summary>
    public EquatableArray<KeptType> ArgumentTypes { get; init; }

    public ContractOptions Options { get; init; }

    public string HintName => Namespace.Length == 0 ? BaseName : $"{Namespace.Replace("@", "")}.{BaseName}";

    public string Qualify(string suffix) =>
        Namespace.Length == 0 ? $"global::{BaseName}{suffix}" : $"global::{Namespace}.{BaseName}{suffix}";
}

/// <summary>The four kinds of calls, with the same names as in RpcMethodKind.</summary>
internal enum CallKind
{
    Unary,
    ServerStreaming,
    ClientStreaming,
    Bidirectional,
}

/// <summary>A method's return type.</summary>
internal enum ReturnKind
{
    ValueTask,
    ValueTaskOfT,
    Task,
    TaskOfT,
    AsyncEnumerable,
}

/// <summary>A method of a contract.</summary>
/// <param name="Identifier">The C# name, escaped.</param>
/// <param name="MemberName">The unique beginning of the names of the generated members.</param>
/// <param name="WireName">The name on the wire.</param>
/// <param name="DeclaringInterface">Fully qualified. Not the contract if the method is inherited.</param>
/// <param name="ReturnType">The return type as declared.</param>
/// <param name="ResultType">The type of the result or of the response stream's messages; null without a result.</param>
/// <param name="ResultName">The same type for error messages and the baseline, without annotations.</param>
/// <param name="IsResultNonNullable">Whether the result type is declared without "?".</param>
/// <param name="TimeoutMilliseconds">The default deadline; 0 for none.</param>
internal sealed record MethodModel(
    string Identifier,
    string MemberName,
    string WireName,
    string DeclaringInterface,
    ReturnKind Returns,
    string ReturnType,
    string? ResultType,
    string? ResultName,
    bool IsResultNonNullable,
    EquatableArray<ParameterModel> Parameters,
    bool Idempotent,
    int TimeoutMilliseconds)
{
    /// <summary>The errors that the method and its interfaces declare.</summary>
    public EquatableArray<ErrorModel> Errors { get; init; }

    public CallKind Kind => (Stream is not null, Returns == ReturnKind.AsyncEnumerable || ReturnsByteStream) switch
    {
        (false, false) => CallKind.Unary,
        (false, true) => CallKind.ServerStreaming,
        (true, false) => CallKind.ClientStreaming,
        (true, true) => CallKind.Bidirectional,
    };

    public bool ReturnsByteStream => ResultType == ByteStreams.Chunk;

    public ParameterModel? Stream => Parameters.FirstOrDefault(p => p.Role == ParameterRole.Stream);

    public ParameterModel? CancellationToken =>
        Parameters.FirstOrDefault(p => p.Role == ParameterRole.CancellationToken);

    public IReadOnlyList<ParameterModel> Arguments => [.. Parameters.Where(p => p.Role == ParameterRole.Argument)];

    /// <summary>How many arguments a caller must send: all but the optional ones at the end.</summary>
    public int RequiredArguments => Arguments.ToList().FindLastIndex(static a => a.OmittedValue is null) + 1;
}

/// <summary>What a parameter is used for.</summary>
internal enum ParameterRole
{
    Argument,
    Stream,
    CancellationToken,
}

/// <summary>What a parameter with [RpcResume] has.</summary>
internal enum ResumeKind
{
    None,

    /// <summary>How many items the caller has.</summary>
    Count,

    /// <summary>The last item that the caller has.</summary>
    LastItem,

    /// <summary>How many bytes of a Stream the caller has.</summary>
    Bytes,
}

/// <summary>A parameter of a method.</summary>
/// <param name="Identifier">Escaped.</param>
/// <param name="Type">The declared type, fully qualified.</param>
/// <param name="PayloadType">The type that is serialized: that of a stream's messages, otherwise the declared type.</param>
/// <param name="PayloadName">The same type for error messages and the baseline, without annotations.</param>
/// <param name="IsPayloadNonNullable">Whether the payload type is declared without "?".</param>
/// <param name="IsNonNullable">Whether the parameter's type is declared without "?".</param>
/// <param name="Default">The default value as C#, or null.</param>
/// <param name="Resume">What it tells the server if a broken stream continues.</param>
/// <param name="AffinityKey">See <see cref="AffinityKeys.Parse"/>.</param>
internal sealed record ParameterModel(
    string Identifier,
    ParameterRole Role,
    string Type,
    string PayloadType,
    string PayloadName,
    bool IsPayloadNonNullable,
    bool IsNonNullable,
    bool IsParams,
    string? Default,
    ResumeKind Resume,
    string? AffinityKey)
{
    public string Name => Identifier.TrimStart('@');

    public bool IsByteStream => PayloadType == ByteStreams.Chunk;

    /// <summary>What the handler gets if the caller doesn't send the argument, as C#; null if it's required.</summary>
    public string? OmittedValue => IsParams ? "[]" : Default;

    /// <summary>The name of the value in error messages.</summary>
    public string Subject => Role == ParameterRole.Stream ? $"an item of '{Name}'" : $"the argument '{Name}'";
}
