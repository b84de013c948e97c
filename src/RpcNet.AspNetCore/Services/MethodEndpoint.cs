using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RpcNet.AspNetCore.Access;
using RpcNet.AspNetCore.Problems;
using RpcNet.Framing;
using RpcNet.Memory;
using ProblemDetails = Microsoft.AspNetCore.Mvc.ProblemDetails;

namespace RpcNet.AspNetCore.Services;

/// <summary>Handles the HTTP requests to one method.</summary>
internal sealed class MethodEndpoint(HttpMethodModel model, ServiceBackend backend, TimeProvider time, ILogger logger)
{
    private readonly ProblemLog _log = new(logger, time);
    private readonly HttpMethodModel? _get = model.Verbs.Length > 1 ? model with { IsGet = true } : null;
    private MethodMemory? _methodMemory;

    /// <exception cref="OperationCanceledException">
    /// The request was aborted. Only the one who did that knows why: the web server if the caller has gone, or middleware after a timeout.
    /// </exception>
    public async Task HandleAsync(HttpContext http)
    {
        _methodMemory ??= backend.GetMemory(model.Method);
        using var counted = backend.Doors.Count(model.Method);
        using var memory = new RequestMemory(backend.Limits.Memory, http.Connection.RemoteIpAddress, http.Connection.Id, _methodMemory);
        var isGet = HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method);
        using var exchange = new HttpExchange(http, isGet ? _get ?? model : model, backend.Limits, memory, time, backend.Doors.Stopped);
        try
        {
            await RespondAsync(exchange).ConfigureAwait(false);
        }
        catch
        {
            exchange.Response.BreakOff();
            throw;
        }
        finally
        {
            await exchange.Request.EndAsync().ConfigureAwait(false);
        }
    }

    /// <summary>A request that is too large for the server isn't a matter of too many requests.</summary>
    private BadHttpRequestException? RefuseIfTooLarge(RpcFaultException? fault)
    {
        if (fault is not { Status: RpcStatusCode.ResourceExhausted, Origin: FaultOrigin.Local, MayHaveExecuted: false, PublicMessage: { } message }
            || fault.InnerException is not null)
        {
            return null;
        }

        if (!LargeMetadata.IsCauseOf(fault))
        {
            return new(message, StatusCodes.Status413PayloadTooLarge);
        }

        _log.Write(fault);
        return new(message, StatusCodes.Status431RequestHeaderFieldsTooLarge);
    }

    private async Task RespondAsync(HttpExchange exchange)
    {
        var http = exchange.Http;
        if (exchange.EventIds is not null)
        {
            // The response depends on a header that isn't part of the cache's key.
            exchange.Response.KeepOutOfCache();
        }

        try
        {
            await backend.Doors.CatchUpAsync(http.RequestAborted).ConfigureAwait(false);
            if (!exchange.Model.IsGet)
            {
                await RequestHeaderRules.CheckAsync(http, model.TakesBytes, backend.Limits).ConfigureAwait(false);
            }

            if (exchange.EventIds is { HasEnded: true })
            {
                await exchange.Response.SendNoContentAsync().ConfigureAwait(false);
                return;
            }

            RpcFaultException? fault;
            do
            {
                fault = await backend.CallAsync(exchange, exchange.Model).ConfigureAwait(false);
            }
            while (fault is null && exchange.Download?.TryRestart() == true);

            if (fault is not null)
            {
                exchange.Aborted.ThrowIfCancellationRequested();
            }

            var refusal = exchange.Request.Failure ?? RefuseIfTooLarge(fault);
            if (refusal is not null)
            {
                await exchange.Response.FailAsync(FaultProblems.Create(refusal), refusal).ConfigureAwait(false);
            }
            else if (fault is null)
            {
                await exchange.Response.CompleteAsync(exchange.Aborted).ConfigureAwait(false);
            }
            else if (fault.Status != RpcStatusCode.Unauthenticated || await ChallengeAsync(exchange).ConfigureAwait(false))
            {
                await exchange.Response.FailAsync(CreateProblem(fault), fault).ConfigureAwait(false);
            }
        }
        catch (BadHttpRequestException refusal)
        {
            await exchange.Response.FailAsync(FaultProblems.Create(refusal), refusal).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (exchange.Aborted.IsCancellationRequested && !http.RequestAborted.IsCancellationRequested)
        {
            var stopping = new BadHttpRequestException("The server is shutting down.", StatusCodes.Status503ServiceUnavailable);
            await exchange.Response.FailAsync(FaultProblems.Create(stopping), e, mayResume: true).ConfigureAwait(false);
        }
    }

    /// <summary>Tells the caller how to authenticate. Returns false if one of the application's handlers has sent the response.</summary>
    private async Task<bool> ChallengeAsync(HttpExchange exchange)
    {
        var response = exchange.Http.Response;
        if (exchange.Response.HasBegun || response.Headers.WWWAuthenticate.Count > 0)
        {
            return true;
        }

        if (backend.KnowsUser)
        {
            await Challenges.AddAsync(exchange.Http, exchange.Schemes).ConfigureAwait(false);
        }

        if (!response.HasStarted && response.Headers.WWWAuthenticate.Count == 0)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        return !response.HasStarted;
    }

    private ProblemDetails CreateProblem(RpcFaultException fault)
    {
        JsonElement? data;
        try
        {
            data = fault.ErrorName is null ? null : model.Forms.WriteErrorData(fault);
        }
        catch (RpcSerializationException e)
        {
            return CreateProblem(
                new RpcFaultException(RpcStatusCode.Internal, $"The error {fault.ErrorName} has no JSON.", innerException: e));
        }

        var invalid = fault.InnerException is JsonForms.JsonInputException
            ? fault.ValidationErrors
            : fault.ValidationErrors.GroupBy(e => model.Forms.Arguments.Translate(e.Key)).ToDictionary(static g => g.Key, static g => g.SelectMany(static e => e.Value).ToArray());
        return FaultProblems.Create(fault, invalid, data, _log);
    }
}
