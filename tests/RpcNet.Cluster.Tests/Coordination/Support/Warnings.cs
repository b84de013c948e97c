using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RpcNet.Cluster.Tests.Coordination.Support;

/// <summary>Keeps the ids of warnings and errors.</summary>
internal sealed class Warnings : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<int> _ids = [];

    public int Count(int eventId) => _ids.Count(id => id == eventId);

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _ids.Enqueue(eventId.Id);

    public void Dispose()
    {
    }
}
