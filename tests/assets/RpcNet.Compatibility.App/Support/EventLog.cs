using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace RpcNet.Compatibility.App.Support;

/// <summary>Remembers the ids of log events, and prints the events for the report of a failed test.</summary>
internal sealed class EventLog : ILoggerProvider, ILogger
{
    // Not Console.Error, which is replaced while the tool runs.
    private readonly TextWriter _errors =
        TextWriter.Synchronized(new StreamWriter(Console.OpenStandardError()) { AutoFlush = true });
    private readonly ConcurrentDictionary<int, bool> _ids = new();

    public bool Contains(int id) => _ids.ContainsKey(id);

    public ILogger CreateLogger(string categoryName) =>
        categoryName.StartsWith("RpcNet", StringComparison.Ordinal) ? this : NullLogger.Instance;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        _ids[eventId.Id] = true;
        _errors.WriteLine($"{eventId.Id} {formatter(state, exception)} {exception}");
    }

    public void Dispose()
    {
    }
}
