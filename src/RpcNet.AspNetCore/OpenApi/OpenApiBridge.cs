using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;
using RpcNet.AspNetCore.Services;

namespace RpcNet.AspNetCore.OpenApi;

/// <summary>Puts a method into the document of Microsoft.AspNetCore.OpenApi.</summary>
/// <remarks>
/// The package doesn't depend on that one, so this class must load without it: its types appear only in methods that run when it's there.
/// Schemas are passed as JSON, which changes less between versions than the library's classes.
/// </remarks>
internal static class OpenApiBridge
{
    private static readonly bool IsAvailable = Type.GetType("Microsoft.AspNetCore.OpenApi.OpenApiOperationTransformerContext, Microsoft.AspNetCore.OpenApi")
        ?.Assembly.GetName().Version?.Major == 10;

    private static readonly ConditionalWeakTable<object, HashSet<string>> IdsByDocument = [];
    private static readonly ConditionalWeakTable<object, DocumentSchemas> SchemasByDocument = [];

    public static void Describe(IEndpointConventionBuilder endpoint, HttpMethodModel model)
    {
        if (IsAvailable)
        {
            AddTransformer(endpoint, model);
        }
    }

    /// <summary>A contract can be mapped in several groups.</summary>
    private static string MakeUnique(string id, object document)
    {
        var used = IdsByDocument.GetOrCreateValue(document);
        var unique = id;
        for (var number = 2; used.Contains(unique); number++)
        {
            unique = $"{id}_{number}";
        }

        used.Add(unique);
        return unique;
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void AddTransformer(IEndpointConventionBuilder endpoint, HttpMethodModel model) => endpoint.AddOpenApiOperationTransformer((operation, context, _) =>
    {
        var document = context.Document!;
        var (written, schemas) = SchemasByDocument.GetOrCreateValue(document).WriteOperation(model);
        var own = OpenApiModelFactory.Parse<OpenApiOperation>(written.ToJsonString(), OpenApiSpecVersion.OpenApi3_1, document, out var _, "json")!;
        foreach (var (name, schema) in schemas)
        {
            document.AddComponent<IOpenApiSchema>(name, OpenApiModelFactory.Parse<OpenApiSchema>(schema!.ToJsonString(), OpenApiSpecVersion.OpenApi3_1, document, out var _, "json")!);
        }

        // What the application has said about the endpoint stays.
        operation.OperationId ??= MakeUnique(own.OperationId!, document);
        operation.Summary ??= own.Summary;
        operation.Description ??= own.Description;
        operation.Deprecated |= own.Deprecated;
        operation.RequestBody = own.RequestBody;
        operation.Parameters = [.. operation.Parameters ?? [], .. own.Parameters ?? []];
        foreach (var (status, response) in operation.Responses ?? [])
        {
            if (status != "200")
            {
                own.Responses!.TryAdd(status, response);
            }
        }

        operation.Responses = own.Responses;
        return Task.CompletedTask;
    });
}
