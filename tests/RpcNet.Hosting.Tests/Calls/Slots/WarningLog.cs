using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Tests.Calls.Slots;

/// <summary>Keeps the event ids and texts of warnings.</summary>
internal sealed class WarningLog : ILoggerProvider, ILogger
{
    public ConcurrentQueue<int> Ids { get; } = [];

    public ConcurrentQueue<string> Texts { get; } = [];

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            Ids.Enqueue(eventId.Id);
            Texts.Enqueue(formatter(state, exception));
        }
    }

    public void Dispose()
    {
    }
}
