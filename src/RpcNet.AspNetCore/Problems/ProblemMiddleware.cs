using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RpcNet.AspNetCore.Problems;

/// <summary>Writes the problem details of a fault that an endpoint didn't catch.</summary>
internal sealed partial class ProblemMiddleware(RequestDelegate next, ILogger logger, TimeProvider time)
{
    private readonly ProblemLog _log = new(logger, time);

    public async Task InvokeAsync(HttpContext context)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception e) when (!context.Response.HasStarted && RpcFaultException.Of(e) is { } fault)
        {
            var json = context.RequestServices.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions;
            var problem = FaultProblems.Create(fault, fault.ValidationErrors, fault.ErrorName is null ? null : DataOf(fault, json), _log);
            context.Response.Clear();
            await FaultProblems.WriteAsync(context, problem, e).ConfigureAwait(false);
        }
    }

    private JsonElement DataOf(RpcFaultException fault, JsonSerializerOptions json)
    {
        var data = new JsonObject();
        foreach (var (name, value) in fault.ErrorData)
        {
            try
            {
                data[json.PropertyNamingPolicy?.ConvertName(name) ?? name] = value is null ? null : JsonSerializer.SerializeToNode(value, json.GetTypeInfo(value.GetType()));
            }
            catch (Exception e) when (e is NotSupportedException or JsonException or InvalidOperationException or ArgumentException)
            {
                LogMemberOmitted(logger, name, fault.ErrorName, e);
            }
        }

        return JsonElement.Parse(data.ToJsonString());
    }

    [LoggerMessage(6002, LogLevel.Warning, "The problem details omit {Member} of the error {Error}, because it can't be written as JSON")]
    private static partial void LogMemberOmitted(ILogger logger, string member, string? error, Exception exception);
}
