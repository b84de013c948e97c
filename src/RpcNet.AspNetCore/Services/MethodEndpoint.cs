using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RpcNet.AspNetCore.Problems;
using ProblemDetails = Microsoft.AspNetCore.Mvc.ProblemDetails;

namespace RpcNet.AspNetCore.Services;

/// <summary>Handles the HTTP requests to one method.</summary>
internal sealed class MethodEndpoint(HttpMethodModel model, ServiceBackend backend, TimeProvider time, ILogger logger)
{
    private string LimitSetting => field ??= $"{backend.Settings.Section}:Server:MaxMessageBytes";

    public async Task HandleAsync(HttpContext http)
    {
        using var exchange = new HttpExchange(http, model, time, backend.Drain.Passed);
        try
        {
            await exchange.Request.ReceiveAsync(backend.Settings.Options.Server.MaxMessageBytes, LimitSetting).ConfigureAwait(false);
            var fault = await backend.CallAsync(exchange, model).ConfigureAwait(false);
            if (fault is not null)
            {
                exchange.Aborted.ThrowIfCancellationRequested();
            }

            if ((exchange.Request.StreamFailure ?? FindLimit(fault)) is { } refusal)
            {
                await exchange.Response.FailAsync(FaultProblems.Create(refusal), refusal).ConfigureAwait(false);
            }
            else if (fault is not null)
            {
                await exchange.Response.FailAsync(CreateProblem(fault, http), fault).ConfigureAwait(false);
            }
            else
            {
                await exchange.Response.CompleteAsync().ConfigureAwait(false);
            }
        }
        catch (BadHttpRequestException refusal)
        {
            await exchange.Response.FailAsync(FaultProblems.Create(refusal), refusal).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (exchange.Aborted.IsCancellationRequested && !http.RequestAborted.IsCancellationRequested)
        {
            await exchange.Response.FailAsync(FaultProblems.Create(new BadHttpRequestException("The server is shutting down.", StatusCodes.Status503ServiceUnavailable)), e).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            if (!http.Response.HasStarted)
            {
                http.Response.StatusCode = StatusCodes.Status499ClientClosedRequest;
            }
        }
        finally
        {
            await exchange.Request.EndAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A request that is too large for the server isn't a matter of too many requests.</summary>
    private static BadHttpRequestException? FindLimit(RpcFaultException? fault) =>
        fault is { Status: RpcStatusCode.ResourceExhausted, Origin: FaultOrigin.Local, MayHaveExecuted: false, InnerException: null }
            ? new(fault.Message, fault.Message.StartsWith("The metadata", StringComparison.Ordinal) ? StatusCodes.Status431RequestHeaderFieldsTooLarge : StatusCodes.Status413PayloadTooLarge)
            : null;

    private ProblemDetails CreateProblem(RpcFaultException fault, HttpContext http)
    {
        JsonElement? data;
        try
        {
            data = fault.ErrorName is null ? null : model.Forms.WriteErrorData(fault);
        }
        catch (RpcSerializationException e)
        {
            return CreateProblem(new RpcFaultException(RpcStatusCode.Internal, $"The error {fault.ErrorName} has no JSON.", innerException: e), http);
        }

        if (fault.Status == RpcStatusCode.Unauthenticated && !http.Response.HasStarted && http.Response.Headers.WWWAuthenticate.Count == 0)
        {
            http.Response.Headers.WWWAuthenticate = "Bearer";
        }

        var invalid = fault.InnerException is Json.JsonInputException
            ? fault.ValidationErrors
            : fault.ValidationErrors.GroupBy(e => model.Forms.Arguments.Translate(e.Key)).ToDictionary(static g => g.Key, static g => g.SelectMany(static e => e.Value).ToArray());
        return FaultProblems.Create(fault, invalid, data, logger);
    }
}
