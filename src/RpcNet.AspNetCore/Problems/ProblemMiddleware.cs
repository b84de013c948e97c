using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using ProblemDetails = Microsoft.AspNetCore.Mvc.ProblemDetails;

namespace RpcNet.AspNetCore.Problems;

/// <summary>Writes the problem details of a fault that an endpoint didn't catch.</summary>
internal sealed partial class ProblemMiddleware(RequestDelegate next, ILogger logger)
{
    public async Task InvokeAsync(HttpContext context)
    {
        try
        {
            await next(context).ConfigureAwait(false);
        }
        catch (Exception e) when (!context.Response.HasStarted && RpcFaultException.Of(e) is { } fault)
        {
            var problem = CreateProblem(fault, context.RequestServices.GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions);
            context.Response.Clear();
            context.Response.StatusCode = problem.Status!.Value;
            context.Response.Headers.CacheControl = "no-store";
            if (context.RequestServices.GetService<IProblemDetailsService>() is not { } service
                || !await service.TryWriteAsync(new() { HttpContext = context, ProblemDetails = problem, Exception = e }).ConfigureAwait(false))
            {
                await context.Response.WriteAsJsonAsync(problem, problem.GetType(), ProblemJson.Default, "application/problem+json").ConfigureAwait(false);
            }
        }
    }

    private ProblemDetails CreateProblem(RpcFaultException fault, JsonSerializerOptions json)
    {
        var problem = fault.ValidationErrors.Count > 0 ? new HttpValidationProblemDetails(fault.ValidationErrors) : new ProblemDetails();
        problem.Status = HttpStatusOf(fault.Status);
        problem.Extensions["code"] = fault.Status.ToString();
        if (fault.ErrorName is { } name)
        {
            problem.Extensions["error"] = name;
            problem.Extensions["data"] = DataOf(fault, json);
        }

        if (IsForUsers(fault))
        {
            problem.Detail = fault.Message;
        }
        else if (problem.Status >= StatusCodes.Status500InternalServerError)
        {
            LogFailed(logger, fault.Status, fault);
        }
        else
        {
            LogRefused(logger, fault.Status, fault.Message);
        }

        // This adds the type and title that ASP.NET Core has for the status.
        return TypedResults.Problem(problem).ProblemDetails;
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

    /// <summary>RpcNet's own messages name servers, methods, policies and limits. They have other statuses, or come before the handler.</summary>
    private static bool IsForUsers(RpcFaultException fault) => fault is { ErrorName: not null } or { ValidationErrors.Count: > 0 }
        || (fault.MayHaveExecuted && HttpStatusOf(fault.Status) is StatusCodes.Status400BadRequest or StatusCodes.Status404NotFound or StatusCodes.Status409Conflict);

    private static int HttpStatusOf(RpcStatusCode status) => status switch
    {
        RpcStatusCode.InvalidArgument or RpcStatusCode.OutOfRange => StatusCodes.Status400BadRequest,
        RpcStatusCode.Unauthenticated => StatusCodes.Status401Unauthorized,
        RpcStatusCode.PermissionDenied => StatusCodes.Status403Forbidden,
        RpcStatusCode.NotFound => StatusCodes.Status404NotFound,
        RpcStatusCode.AlreadyExists or RpcStatusCode.Aborted or RpcStatusCode.FailedPrecondition => StatusCodes.Status409Conflict,
        RpcStatusCode.ResourceExhausted => StatusCodes.Status429TooManyRequests,
        RpcStatusCode.Unimplemented => StatusCodes.Status501NotImplemented,
        RpcStatusCode.Unavailable or RpcStatusCode.Cancelled => StatusCodes.Status503ServiceUnavailable,
        RpcStatusCode.DeadlineExceeded => StatusCodes.Status504GatewayTimeout,
        _ => StatusCodes.Status500InternalServerError,
    };

    [LoggerMessage(6000, LogLevel.Error, "An HTTP request failed because a call ended with {Status}")]
    private static partial void LogFailed(ILogger logger, RpcStatusCode status, Exception exception);

    [LoggerMessage(6001, LogLevel.Information, "An HTTP request was refused because a call ended with {Status}: {Reason}")]
    private static partial void LogRefused(ILogger logger, RpcStatusCode status, string reason);

    [LoggerMessage(6002, LogLevel.Warning, "The problem details omit {Member} of the error {Error}, because it can't be written as JSON")]
    private static partial void LogMemberOmitted(ILogger logger, string member, string? error, Exception exception);

    [JsonSerializable(typeof(ProblemDetails))]
    [JsonSerializable(typeof(HttpValidationProblemDetails))]
    [JsonSerializable(typeof(JsonElement))]
    private sealed partial class ProblemJson : JsonSerializerContext;
}
