using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RpcNet.Transports.Tests;

/// <summary>Keeps what an engine logs.</summary>
internal sealed class EngineLog : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<(int Id, LogLevel Level, string Message)> _events = new();

    public IEnumerable<int> Warnings => _events.Where(static e => e.Level >= LogLevel.Warning).Select(static e => e.Id);

    public IEnumerable<string> Find(int id) => _events.Where(e => e.Id == id).Select(static e => e.Message);

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _events.Enqueue((eventId.Id, logLevel, formatter(state, exception)));

    public void Dispose()
    {
    }
}
