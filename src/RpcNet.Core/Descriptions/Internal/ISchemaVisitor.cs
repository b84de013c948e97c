using System.Text.Json.Nodes;

namespace RpcNet.Descriptions.Internal;

/// <summary>Lets a marshaller describe a value that has no shape, such as a protobuf message.</summary>
internal interface ISchemaVisitor : IRpcPayloadVisitor
{
    /// <summary>The types that schemas refer to, by name.</summary>
    JsonObject Definitions { get; }

    /// <summary>The next value.</summary>
    void Add(JsonObject schema);
}
