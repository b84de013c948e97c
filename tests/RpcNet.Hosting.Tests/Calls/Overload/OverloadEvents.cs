using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace RpcNet.Hosting.Tests.Calls.Overload;

/// <summary>Keeps what overload control logs.</summary>
internal sealed class OverloadEvents(Func<double> now) : ILoggerProvider, ILogger
{
    public const int Refused = 1130;
    public const int Trial = 1133;
    public const int StateChanged = 1134;
    public const int LimitChanged = 1135;
    public const int Advice = 1136;

    public ConcurrentQueue<Entry> Entries { get; } = [];

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Id is Refused or (>= Trial and <= Advice))
        {
            var values = (IEnumerable<KeyValuePair<string, object?>>)state!;
            var fields = values.ToDictionary(static v => v.Key, static v => $"{v.Value}");
            Entries.Enqueue(new Entry(now(), eventId.Id, logLevel, formatter(state, exception), fields));
        }
    }

    public void Dispose()
    {
    }

    public sealed record Entry(double At, int Id, LogLevel Level, string Text, Dictionary<string, string> Fields);
}
