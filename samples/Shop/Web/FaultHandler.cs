using Microsoft.AspNetCore.Diagnostics;
using RpcNet;

namespace Shop.Web;

/// <summary>Tells customers about their own mistakes. Any other error is logged and becomes a 500 without details.</summary>
internal sealed class FaultHandler : IExceptionHandler
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        int? status = exception switch
        {
            BadHttpRequestException bad => bad.StatusCode,
            RpcFaultException { Status: RpcStatusCode.InvalidArgument } => StatusCodes.Status400BadRequest,
            RpcFaultException { Status: RpcStatusCode.NotFound } => StatusCodes.Status404NotFound,
            RpcFaultException { Status: RpcStatusCode.FailedPrecondition } => StatusCodes.Status409Conflict,
            _ => null,
        };
        if (status is null)
        {
            return false;
        }

        await Results.Problem(exception.Message, statusCode: status).ExecuteAsync(httpContext);
        return true;
    }
}
