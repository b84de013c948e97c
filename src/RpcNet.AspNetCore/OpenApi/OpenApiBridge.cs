using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.Logging;
using Microsoft.OpenApi;
using Microsoft.OpenApi.Reader;
using RpcNet.AspNetCore.Services;

namespace RpcNet.AspNetCore.OpenApi;

/// <summary>Puts a contract's methods into the document of Microsoft.AspNetCore.OpenApi.</summary>
/// <remarks>
/// The package doesn't depend on that one, so this class must load without it: its types appear only in methods that run when it's there.
/// Schemas are passed as JSON, which changes less between versions than the library's classes. Only public API is
/// used, so every version is tried.
/// </remarks>
internal sealed partial class OpenApiBridge(string service, ILogger logger)
{
    private static readonly Version? LibraryVersion =
        Type.GetType("Microsoft.AspNetCore.OpenApi.OpenApiOptions, Microsoft.AspNetCore.OpenApi")?.Assembly.GetName().Version;

    private static readonly ConditionalWeakTable<object, HashSet<string>> IdsByDocument = [];
    private static readonly ConditionalWeakTable<object, DocumentSchemas> SchemasByDocument = [];

    private volatile bool _hasWarned;

    public void Describe(IEndpointConventionBuilder endpoint, HttpMethodModel model)
    {
        if (LibraryVersion is not null)
        {
            UseLibrary(() => AddTransformer(endpoint, model));
        }
    }

    /// <summary>A version with another API must not break the endpoints, or the rest of the document.</summary>
    internal void UseLibrary(Action use)
    {
        try
        {
            use();
        }
        catch (Exception e) when (e is MemberAccessException or TypeLoadException or FileLoadException or FileNotFoundException)
        {
            if (!_hasWarned)
            {
                _hasWarned = true;
                LogSchemasOmitted(logger, service, LibraryVersion, e);
            }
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
    private void AddTransformer(IEndpointConventionBuilder endpoint, HttpMethodModel model) =>
        endpoint.AddOpenApiOperationTransformer((operation, context, _) =>
        {
            UseLibrary(() => Transform(operation, context, model));
            return Task.CompletedTask;
        });

    private static void Transform(OpenApiOperation operation, OpenApiOperationTransformerContext context, HttpMethodModel model)
    {
        var document = context.Document!;
        var verb = context.Description.HttpMethod;
        var (written, schemas) = SchemasByDocument.GetOrCreateValue(document).WriteOperation(model with { IsGet = verb != "POST" });
        var own = OpenApiModelFactory.Parse<OpenApiOperation>(written.ToJsonString(), OpenApiSpecVersion.OpenApi3_1, document, out var _, "json")!;
        foreach (var (name, schema) in schemas)
        {
            document.AddComponent<IOpenApiSchema>(name, OpenApiModelFactory.Parse<OpenApiSchema>(schema!.ToJsonString(), OpenApiSpecVersion.OpenApi3_1, document, out var _, "json")!);
        }

        // What the application has said about the endpoint stays.
        if (verb != "POST")
        {
            operation.OperationId = MakeUnique($"{operation.OperationId ?? own.OperationId}.{verb}", document);
        }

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
    }

    [LoggerMessage(
        6004,
        LogLevel.Warning,
        "The OpenAPI document lacks the schemas of {Service}, because RpcNet can't use Microsoft.AspNetCore.OpenApi "
        + "{Version}. Use version 11 of that package, or update RpcNet")]
    private static partial void LogSchemasOmitted(ILogger logger, string service, Version? version, Exception exception);
}
