using System.Globalization;
using System.Net;
using System.Net.Security;
using System.Reflection;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using RpcNet.Diagnostics;
using RpcNet.Hosting.Tests.Documentation;
using RpcNet.Hosting.Tests.Support;
using Serilog.Core;
using Serilog.Events;
using Serilog.Extensions.Logging;
using Serilog.Formatting.Display;

namespace RpcNet.Hosting.Tests.Diagnostics;

/// <summary>Every log event of every library, with a peer's text in each of its values.</summary>
public sealed class PrintableLogTests
{
    private const string Hostile = "a\nforged\e[2J\u009B\u2028\u202E 東京";
    private const string Escaped = @"a\nforged\u001B[2J\u009B\u2028\u202E 東京";

    [Theory]
    [InlineData(ConsoleFormatterNames.Simple)]
    [InlineData(ConsoleFormatterNames.Systemd)]
    [InlineData(ConsoleFormatterNames.Json)]
    [InlineData("Serilog")]
    public void Events_WithHostileText_LookAsWithItsEscapes(string format)
    {
        using var services = new ServiceCollection().AddLogging(static b => b.AddSimpleConsole(static o => o.IncludeScopes = true)).BuildServiceProvider();
        var output = new Output(services.GetServices<ConsoleFormatter>().FirstOrDefault(f => f.Name == format));
        using var serilog = new SerilogLoggerFactory(new Serilog.LoggerConfiguration().MinimumLevel.Verbose().WriteTo.Sink(output).CreateLogger(), dispose: true);
        var logger = format == "Serilog" ? serilog.CreateLogger("test") : output;
        var events = EventIdsTests.Libraries.SelectMany(static l => l.GetTypes()).SelectMany(static t => t.GetTypeInfo().DeclaredMethods)
            .Where(static m => m.IsDefined(typeof(LoggerMessageAttribute))).ToList();

        Assert.InRange(events.Count, 140, 1000);
        Assert.All(events, e => Assert.Equal(Write(e, logger, Escaped), Write(e, new SafeLogger(logger), Hostile)));

        string Write(MethodInfo method, ILogger target, string text)
        {
            using var plain = target.BeginScope(text);
            using var structured = LoggerMessage.DefineScope<string>("Peer {Name}")(target, text);
            method.Invoke(null, [.. method.GetParameters().Select(p => CreateArgument(p.ParameterType, target, text))]);
            return output.Entries.Dequeue();
        }
    }

    [Fact]
    public void Exception_WithHostileTextAnywhere_IsLoggedWithItsTypeAndStackTrace()
    {
        var cause = ExceptionDispatchInfo.SetCurrentStackTrace(new RpcFaultException(RpcStatusCode.Internal, Hostile));
        Exception[] all = [cause, new IOException("outer", cause), new AggregateException(new IOException(), new IOException("second", cause))];
        Assert.All(all, e =>
        {
            var log = new LogCollector();
            new SafeLogger(log).Log(LogLevel.Error, 1, "failed", e, static (state, _) => state);
            var text = Assert.Single(log.Exceptions);
            Assert.StartsWith($"{e.GetType()}: ", text, StringComparison.Ordinal);
            Assert.Contains($"RpcNet.RpcFaultException: {Escaped}", text, StringComparison.Ordinal);
            Assert.Contains(nameof(Exception_WithHostileTextAnywhere_IsLoggedWithItsTypeAndStackTrace), text, StringComparison.Ordinal);
            Assert.DoesNotContain("\nforged", text, StringComparison.Ordinal);
        });
        Assert.DoesNotContain("\nforged", PrintableException.Of(new FileNotFoundException("missing", "a\nforged")).ToString(), StringComparison.Ordinal);
        Assert.Equal(Hostile, cause.Message);
    }

    [Fact]
    public void Value_TooLong_DisplacesNoOther()
    {
        var log = new LogCollector();
        LoggerMessage.Define<string, string>(LogLevel.Warning, 1, "{Text} by {User}")(new SafeLogger(log), new string('x', 1_000_000), "alice", null);
        Assert.Equal($"{new string('x', 4095)}… by alice", Assert.Single(log.Entries).Text);
    }

    private static object? CreateArgument(Type type, ILogger logger, string text) =>
        new object[] { text, logger, new DnsEndPoint(text, 1), new IPEndPoint(IPAddress.Loopback, 1), new SslApplicationProtocol(text), new IOException("plain"), 1.2345 }
            .FirstOrDefault(type.IsInstanceOfType);

    private sealed class Output(ConsoleFormatter? console) : ILogger, ILogEventSink
    {
        private readonly LoggerExternalScopeProvider _scopes = new();
        private readonly MessageTemplateTextFormatter _serilog = new("{Message:l} {Properties} {Exception}", CultureInfo.InvariantCulture);

        public Queue<string> Entries { get; } = [];

        public IDisposable BeginScope<TState>(TState state)
            where TState : notnull => _scopes.Push(state);

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add(text => console!.Write(new LogEntry<TState>(logLevel, "test", eventId, state, exception, formatter), _scopes, text));

        public void Emit(LogEvent logEvent) => Add(text => _serilog.Format(logEvent, text));

        private void Add(Action<TextWriter> write)
        {
            using var text = new StringWriter();
            write(text);
            Entries.Enqueue(text.ToString());
        }
    }
}
