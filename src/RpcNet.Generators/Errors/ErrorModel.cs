using RpcNet.Generators.Roslyn;

namespace RpcNet.Generators.Errors;

/// <summary>An error that a method declares.</summary>
/// <param name="WireName">The name on the wire.</param>
/// <param name="Type">The exception, fully qualified.</param>
/// <param name="Status">The name of an RpcStatusCode.</param>
/// <param name="Members">What travels besides the message. A receiver accepts missing and unknown members.</param>
/// <param name="Constructor">The parameters of the constructor that the caller uses; null if none fits.</param>
internal sealed record ErrorModel(
    string WireName, string Type, string Status, EquatableArray<ErrorMemberModel> Members, EquatableArray<ErrorArgumentModel>? Constructor);

/// <summary>A value of an error.</summary>
/// <param name="WireName">The name on the wire.</param>
/// <param name="PayloadType">Fully qualified.</param>
/// <param name="PayloadName">The same type for error messages and the baseline, without annotations.</param>
/// <param name="DeclaringType">Fully qualified.</param>
/// <param name="Storage">The name of the field or property in metadata.</param>
/// <param name="IsPublic">False for private state that a public property is computed from.</param>
internal sealed record ErrorMemberModel(
    string WireName, string PayloadType, string PayloadName, string DeclaringType, string Storage, bool IsField, bool IsPublic);

/// <summary>A parameter of an error's constructor.</summary>
/// <param name="Type">Fully qualified.</param>
/// <param name="Source">A member's name, "Message", or null for the default value.</param>
internal sealed record ErrorArgumentModel(string Type, string? Source);
