using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RpcNet.Hosting;

namespace RpcNet.Compatibility.Tests.Version01.Support;

/// <summary>A member with the further server "x" and the client "x", which isn't started.</summary>
internal sealed class Setup : IAsyncDisposable, ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _warnings = new();
    private readonly IHost _host;

    /// <param name="settings">Words such as "Cluster:NodeId=a", below RpcNet.</param>
    /// <param name="configure">The application's code.</param>
    public Setup(string settings, Action<IServiceCollection>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.Logging.AddProvider(this);
        builder.Configuration.AddInMemoryCollection([new("RpcNet:Listen:Address", "127.0.0.1:1")]);
        foreach (var setting in settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static word => word.Split('=', 2)))
        {
            builder.Configuration[$"RpcNet:{setting[0]}"] = setting[1];
        }

        builder.Services.AddRpcNet().AddCluster();
        builder.Services.AddRpcNet("x");
        builder.Services.AddRpcClient<INamer>("x");
        configure?.Invoke(builder.Services);
        _host = builder.Build();
    }

    public RpcNetOptions Options => _host.Services.GetRequiredService<IOptions<RpcNetOptions>>().Value;

    public RpcClientOptions Client => _host.Services.GetRequiredService<IOptionsMonitor<RpcClientOptions>>().Get("x");

    /// <summary>Returns every value of the options, private ones included.</summary>
    public string Describe() => Describe(Options) + Describe(Client);

    /// <summary>Creates the hosted services, as a start does, and returns the warnings so far.</summary>
    public string[] GetWarnings()
    {
        _ = _host.Services.GetServices<IHostedService>();
        return [.. _warnings];
    }

    public ValueTask DisposeAsync() => ((IAsyncDisposable)_host).DisposeAsync();

    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Id == 2033)
        {
            _warnings.Enqueue(formatter(state, exception));
        }
    }

    void IDisposable.Dispose()
    {
    }

    private static string Describe(object? value) => value switch
    {
        null or string or Enum or IFormattable or bool or Delegate => $"{value}",
        IEnumerable items => $"[{string.Join(',', items.Cast<object>().Select(Describe))}]",
        _ => $"{{{string.Join(',', ListFields(value.GetType()).Select(field => $"{field.Name}={Describe(field.GetValue(value))}"))}}}",
    };

    private static IEnumerable<FieldInfo> ListFields(Type? type) => type is null
        ? []
        : type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly)
            .Where(static field => field.FieldType != typeof(IRpcSerializer) && !field.Name.StartsWith("<ConfiguredTags>", StringComparison.Ordinal))
            .Concat(ListFields(type.BaseType));
}
