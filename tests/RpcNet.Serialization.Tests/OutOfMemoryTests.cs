using System.Runtime.Serialization;
using Microsoft.Extensions.DependencyInjection;
using RpcNet.Testing;
using RpcNet.Testing.InMemory;

namespace RpcNet.Serialization.Tests;

/// <summary>A message that asks for more memory than there is, when it's written or read.</summary>
[DataContract]
public sealed class Hungry
{
    private string _step = "";

    [DataMember(Order = 0)]
    [System.Diagnostics.CodeAnalysis.SuppressMessage("RpcNet", "RPCNET039", Justification = "It returns the value or throws.")]
    public string Step
    {
        get => Starve(_step, "write");
        set => _step = Starve(value, "read");
    }

    [DataMember(Order = 1)]
    public string Padding { get; set; } = "";

    public static Hungry For(string step, int padding = 0) => new() { _step = step, Padding = new string('x', padding) };

    public Hungry CreateAnswer() => For(_step.Replace("answer ", "", StringComparison.Ordinal), Padding.Length);

    private static string Starve(string step, string now) => step == now ? $"{new byte[int.MaxValue].Length}" : step;
}

[RpcService("tests.v1.Hungry")]
public interface IHungry
{
    ValueTask<Hungry> EchoAsync(Hungry message, CancellationToken cancellationToken = default);

    ValueTask<Hungry> OptionalAsync(Hungry message, int extra = 1, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Hungry> WatchAsync(Hungry message, CancellationToken cancellationToken = default);

    ValueTask<Hungry> CollectAsync(IAsyncEnumerable<Hungry> messages, CancellationToken cancellationToken = default);

    IAsyncEnumerable<Hungry> ChatAsync(IAsyncEnumerable<Hungry> messages, CancellationToken cancellationToken = default);
}

public sealed class OutOfMemoryTests
{
    [Theory(Timeout = 60_000)]
    [InlineData("generated")]
    [InlineData("library")]
    [InlineData("csharp")]
    public async Task Message_WithoutMemory_IsResourceExhaustedAndNamesTheSide(string name)
    {
        IRpcSerializer serializer = name switch
        {
            "generated" => MessagePackRpcSerializer.Default,
            "library" => new MessagePackRpcSerializer(new Nerdbank.MessagePack.MessagePackSerializer()),
            _ => MessagePackCSharpRpcSerializer.WithRuntimeFormatters(),
        };
        var (options, token) = (new RpcTestHostOptions { Network = new InMemoryNetwork() }, TestContext.Current.CancellationToken);
        await using var server = await RpcTestHost.StartAsync(b => b.Services.AddRpcNet().AddService<IHungry>(new Service()).AddSerializer(serializer), options, token);
        await using var client = await RpcTestHost.StartAsync(b => b.Services.AddRpcClient<IHungry>(server.EndPoint!.ToString()).UseSerializer(serializer), options, token);
        var service = client.Services.GetRequiredService<IHungry>();
        Func<string, ValueTask<Hungry>>[] kinds =
        [
            step => service.EchoAsync(Hungry.For(step), token),
            step => service.EchoAsync(Hungry.For(step, padding: 100_000), token),
            step => service.OptionalAsync(Hungry.For(step), cancellationToken: token),
            step => service.WatchAsync(Hungry.For(step), token).SingleAsync(token),
            step => service.CollectAsync(AsyncEnumerable.Repeat(Hungry.For(step), 1), token),
            step => service.ChatAsync(AsyncEnumerable.Repeat(Hungry.For(step), 1), token).SingleAsync(token),
        ];
        foreach (var (kind, call) in kinds.Index())
        {
            foreach (var (step, side) in new[] { ("write", "client"), ("read", "server"), ("answer write", "server"), ("answer read", "client") })
            {
                var fault = await Assert.ThrowsAsync<RpcFaultException>(async () => await call(step));
                Assert.True(
                    fault.Status == RpcStatusCode.ResourceExhausted && fault.Message.Contains($"The {side} ran out of memory", StringComparison.Ordinal),
                    $"{kind}, {step}: {fault.Status}: {fault.Message}");
                Assert.True(fault.MayHaveExecuted || !step.StartsWith("answer", StringComparison.Ordinal), $"{kind}, {step}: the handler has run");
            }

            Assert.Equal("fine", (await call("fine")).Step);
        }
    }

    private sealed class Service : IHungry
    {
        public ValueTask<Hungry> EchoAsync(Hungry message, CancellationToken cancellationToken) => new(message.CreateAnswer());

        public ValueTask<Hungry> OptionalAsync(Hungry message, int extra, CancellationToken cancellationToken) => new(message.CreateAnswer());

        public IAsyncEnumerable<Hungry> WatchAsync(Hungry message, CancellationToken cancellationToken) => AsyncEnumerable.Repeat(message.CreateAnswer(), 1);

        public ValueTask<Hungry> CollectAsync(IAsyncEnumerable<Hungry> messages, CancellationToken cancellationToken) =>
            ChatAsync(messages, cancellationToken).SingleAsync(cancellationToken);

        public IAsyncEnumerable<Hungry> ChatAsync(IAsyncEnumerable<Hungry> messages, CancellationToken cancellationToken) => messages.Select(static m => m.CreateAnswer());
    }
}
