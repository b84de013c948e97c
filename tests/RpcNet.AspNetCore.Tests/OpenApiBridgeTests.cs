using Microsoft.Extensions.Logging;
using RpcNet.AspNetCore.OpenApi;

namespace RpcNet.AspNetCore.Tests;

public sealed class OpenApiBridgeTests : ILogger
{
    private readonly List<int> _events = [];

    [Theory]
    [InlineData(typeof(MissingMethodException))]
    [InlineData(typeof(TypeLoadException))]
    [InlineData(typeof(FileNotFoundException))]
    public void Library_WithAnotherApi_CausesOneWarning(Type failure)
    {
        var bridge = new OpenApiBridge("shop.Orders", this);

        bridge.UseLibrary(Fail);
        bridge.UseLibrary(Fail);

        Assert.Equal([6004], _events);

        void Fail() => throw (Exception)Activator.CreateInstance(failure)!;
    }

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _events.Add(eventId.Id);
}
