using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using ProblemDetails = Microsoft.AspNetCore.Mvc.ProblemDetails;

namespace RpcNet.AspNetCore.Problems;

/// <summary>Decides what an HTTP caller learns about a fault, and writes it as problem details.</summary>
internal static partial class FaultProblems
{
    public const string ContentType = "application/problem+json";

    /// <summary>Logs the messages that the caller doesn't get.</summary>
    /// <param name="fault">The fault.</param>
    /// <param name="invalid">Its invalid members, as the caller names them.</param>
    /// <param name="data">The members of its declared error; null without one.</param>
    /// <param name="log">The log.</param>
    public static ProblemDetails Create(
        RpcFaultException fault, IReadOnlyDictionary<string, string[]> invalid, JsonElement? data, ProblemLog log)
    {
        var problem = invalid.Count > 0 ? new HttpValidationProblemDetails(invalid) : new ProblemDetails();
        problem.Status = HttpStatusOf(fault.Status);
        problem.Extensions["code"] = fault.Status.ToString();
        if (fault.ErrorName is { } name)
        {
            problem.Extensions["error"] = name;
            problem.Extensions["data"] = data;
        }

        if (IsForUsers(fault) && !PublicFaults.HidesText(fault))
        {
            problem.Detail = fault.Message;
        }
        else if (fault is { Status: RpcStatusCode.Unavailable, Origin: FaultOrigin.Backpressure })
        {
            // This can happen to many requests at once, so the limit logs it with a count.
            problem.Detail = "The server has no room for the request. Try again later.";
        }
        else
        {
            log.Write(fault);
        }

        return Complete(problem);
    }

    /// <summary>Creates the problem of a request that the endpoint itself refuses or ends.</summary>
    public static ProblemDetails Create(BadHttpRequestException refusal)
    {
        var status = refusal.StatusCode switch
        {
            StatusCodes.Status413PayloadTooLarge or StatusCodes.Status431RequestHeaderFieldsTooLarge => RpcStatusCode.ResourceExhausted,
            StatusCodes.Status503ServiceUnavailable => RpcStatusCode.Unavailable,
            _ => RpcStatusCode.InvalidArgument,
        };
        return Complete(new ProblemDetails { Status = refusal.StatusCode, Detail = refusal.Message, Extensions = { ["code"] = status.ToString() } });
    }

    /// <summary>Writes the response, with the application's own writers if it has any.</summary>
    public static async Task WriteAsync(HttpContext context, ProblemDetails problem, Exception cause)
    {
        context.Response.StatusCode = problem.Status!.Value;
        context.Response.Headers.CacheControl = "no-store";
        if (context.RequestServices.GetService<IProblemDetailsService>() is not { } service
            || !await service.TryWriteAsync(new() { HttpContext = context, ProblemDetails = problem, Exception = cause }).ConfigureAwait(false))
        {
            await context.Response.WriteAsJsonAsync(problem, problem.GetType(), ProblemJson.Default, ContentType).ConfigureAwait(false);
        }
    }

    public static byte[] Serialize(ProblemDetails problem) => JsonSerializer.SerializeToUtf8Bytes(problem, problem.GetType(), ProblemJson.Default);

    /// <summary>Adds the type and title that ASP.NET Core has for the status.</summary>
    private static ProblemDetails Complete(ProblemDetails problem) => TypedResults.Problem(problem).ProblemDetails;

    /// <summary>A server's own messages name methods, policies and limits. They have other statuses, or come before the handler.</summary>
    private static bool IsForUsers(RpcFaultException fault) => fault is { ErrorName: not null } or { ValidationErrors.Count: > 0 }
        || (fault.MayHaveExecuted && HttpStatusOf(fault.Status) is StatusCodes.Status400BadRequest or StatusCodes.Status404NotFound or StatusCodes.Status409Conflict);

    public static int HttpStatusOf(RpcStatusCode status) => status switch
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

    [JsonSerializable(typeof(ProblemDetails))]
    [JsonSerializable(typeof(HttpValidationProblemDetails))]
    [JsonSerializable(typeof(JsonElement))]
    private sealed partial class ProblemJson : JsonSerializerContext;
}
