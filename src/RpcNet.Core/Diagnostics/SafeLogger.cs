using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace RpcNet.Diagnostics;

/// <summary>
/// The logger of all libraries. It makes values, scopes and exceptions printable, since they can have a peer's text. It also keeps a failing
/// logger, for example on a full disk, from ending calls or connections.
/// </summary>
internal sealed class SafeLogger(ILogger logger) : ILogger
{
    public static ILogger Create<T>(ILoggerFactory? loggerFactory) =>
        loggerFactory is null ? NullLogger.Instance : new SafeLogger(loggerFactory.CreateLogger<T>());

    public static ILogger Create(ILoggerFactory? loggerFactory, string category) =>
        loggerFactory is null ? NullLogger.Instance : new SafeLogger(loggerFactory.CreateLogger(category));

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => PrintableLogState.Replace(state) is { } printable ? logger.BeginScope(printable) : logger.BeginScope(state);

    public bool IsEnabled(LogLevel logLevel)
    {
        try
        {
            return logger.IsEnabled(logLevel);
        }
        catch (Exception e)
        {
            Report(e);
            return false;
        }
    }

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        try
        {
            exception = PrintableException.Of(exception);

            // Every provider's code is compiled again for each struct that it gets as the state. The check boxes it anyway.
            object? boxed = state;
            if (PrintableLogState.Replace(boxed) is { } printable)
            {
                logger.Log(logLevel, eventId, printable, exception, static (values, _) => values.ToString()!);
            }
            else
            {
                logger.Log(logLevel, eventId, boxed, exception, (values, error) => formatter((TState)values!, error));
            }
        }
        catch (Exception e)
        {
            Report(e);
        }
    }

    // The log doesn't work, so this is the only place left.
    private static void Report(Exception e) => Trace.TraceError($"RpcNet's log failed: {e}");
}
