using System.Text.Json.Nodes;
using RpcNet.AspNetCore.Json;
using RpcNet.AspNetCore.Services;
using RpcNet.Messages;

namespace RpcNet.AspNetCore.OpenApi;

/// <summary>The named schemas of one document. Not for concurrent use.</summary>
/// <remarks>Contracts can give one type different formats. The later ones then get a number: Shop.Order and Shop.Order_2.</remarks>
internal sealed class DocumentSchemas
{
    private readonly Dictionary<string, (JsonNode? Schema, ContractScope? Scope)> _known = new(StringComparer.Ordinal);

    /// <summary>Returns a method's operation, and the schemas that it refers to.</summary>
    public (JsonObject Operation, JsonObject Schemas) WriteOperation(HttpMethodModel model)
    {
        var scope = model.Method.Scope;
        var renamed = new Dictionary<string, string>(StringComparer.Ordinal);
        var numbers = new Dictionary<string, int>(StringComparer.Ordinal);

        // A new name changes the schemas that refer to it, so they may need new names too.
        while (true)
        {
            var schemas = new SchemaSet { Renamed = renamed };
            var operation = new OperationWriter(model, schemas).Write();
            var taken = schemas.Components.FirstOrDefault(component => IsTaken(component.Key, component.Value, scope)).Key;
            if (taken is null)
            {
                foreach (var (name, schema) in schemas.Components)
                {
                    _known.TryAdd(name, (schema, scope));
                }

                return (operation, schemas.Components);
            }

            var wanted = renamed.FirstOrDefault(pair => pair.Value == taken).Key ?? taken;
            numbers[wanted] = numbers.GetValueOrDefault(wanted, 1) + 1;
            renamed[wanted] = FormattableString.Invariant($"{wanted}_{numbers[wanted]}");
        }
    }

    private bool IsTaken(string name, JsonNode? schema, ContractScope? scope) =>
        _known.TryGetValue(name, out var other) && other.Scope != scope && !JsonNode.DeepEquals(other.Schema, schema);
}
