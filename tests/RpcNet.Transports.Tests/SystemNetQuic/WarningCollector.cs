using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.Tests.SystemNetQuic;

internal sealed class WarningCollector : ILoggerFactory, ILogger
{
    public ConcurrentQueue<int> EventIds { get; } = new();

    public ILogger CreateLogger(string categoryName) => this;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        EventIds.Enqueue(eventId.Id);

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public void Dispose()
    {
    }
}
