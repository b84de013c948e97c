using Microsoft.Extensions.Logging;

namespace RpcNet.AI.Models;

/// <summary>What workers log about their models; event ids 5000 … 5099.</summary>
internal static partial class AILog
{
    [LoggerMessage(5000, LogLevel.Warning, "The model '{Model}' failed with the status {Status}: {Reason}")]
    public static partial void ModelFailed(ILogger logger, string model, RpcStatusCode status, string reason, Exception? exception);

    [LoggerMessage(5001, LogLevel.Information, "The model '{Model}' continued an answer of a lost worker after {Characters} characters")]
    public static partial void AnswerContinued(ILogger logger, string model, int characters);

    [LoggerMessage(
        5002,
        LogLevel.Warning,
        "The model '{Model}' is declared as deterministic, but its answer differs from that of a lost worker")]
    public static partial void AnswerDiffers(ILogger logger, string model);

    [LoggerMessage(5003, LogLevel.Information, "The model '{Model}' generated an answer of a lost worker again, and skipped {Characters} characters")]
    public static partial void AnswerRepeated(ILogger logger, string model, int characters);

    [LoggerMessage(5004, LogLevel.Warning, "The model '{Model}' can't finish an answer of a lost worker, so its caller gets Aborted: {Reason}")]
    public static partial void AnswerAborted(ILogger logger, string model, string reason, Exception? exception);

    [LoggerMessage(
        5005,
        LogLevel.Warning,
        "RpcNet can't recognize the client of the model '{Model}' behind middleware of Microsoft.Extensions.AI {Version}. "
            + "Turn off the client's retries, or update RpcNet")]
    public static partial void MiddlewareUnknown(ILogger logger, string model, Version? version);

    [LoggerMessage(
        5006,
        LogLevel.Warning,
        "HttpClient doesn't report the responses for the model '{Model}', so RpcNet can miss a Retry-After header "
            + "and can't interrupt the client's retries. Turn off those retries")]
    public static partial void ResponsesUnseen(ILogger logger, string model);

    [LoggerMessage(
        5007,
        LogLevel.Warning,
        "RpcNet can't tell whether an answer of the model '{Model}' is whole. "
            + "Make its middleware keep the FinishReason and RawRepresentation of updates")]
    public static partial void EndUnknown(ILogger logger, string model);
}
