using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

public sealed record Order(
    [property: Range(1, 600)] int Seconds, [property: KnownFont] string? Face = null, byte[]? Logo = null, int Copies = 2, string Font = "")
    : IValidatableObject
{
    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext) => Copies % 2 == 0 ? [] : [new("It's odd.")];
}

/// <summary>A rule that needs a service.</summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class KnownFontAttribute : ValidationAttribute
{
    protected override ValidationResult? IsValid(object? value, ValidationContext validationContext) =>
        value is null || validationContext.GetRequiredService<Desk>().Fonts.Contains(value) ? null : new ValidationResult("It's unknown.");
}

[RpcService("tests.calls.Papers")]
public interface IPapers
{
    /// <summary>Each attempt sends one item unless it's quiet, and then waits.</summary>
    IAsyncEnumerable<int> WatchAsync(bool isQuiet, [RpcResume] int received = 0, CancellationToken cancellationToken = default);

    Task<Stream> FollowAsync([RpcResume] long offset = 0, CancellationToken cancellationToken = default);

    Task<Stream> FetchAsync([RpcResume] long offset = 0, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    Task<byte[]> PutAsync(Stream content, CancellationToken cancellationToken = default);

    Task<byte[]> AppendAsync(Stream content, CancellationToken cancellationToken = default);

    [RpcMethod(Idempotent = true)]
    Task<Stream> CopyAsync(Stream content, CancellationToken cancellationToken = default);

    Task<Stream> PrintAsync(Order order, CancellationToken cancellationToken = default);

    Task StampAsync(Order order, CancellationToken cancellationToken = default);
}

/// <summary>What the workers of a test share.</summary>
internal sealed class Desk
{
    public string[] Fonts { get; } = ["serif"];

    /// <summary>The worker of each start of a handler.</summary>
    public ConcurrentQueue<Replica> Starts { get; } = new();

    /// <summary>Runs when an upload has been read in part.</summary>
    public Func<CancellationToken, Task> OnUpload { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Opens a download at an offset.</summary>
    public Func<long, CancellationToken, Task<Stream>> OnFetch { get; set; } = static (_, _) => Task.FromResult(Stream.Null);

    public Task<Deployment> StartAsync(int workers, Action<IRpcNetBuilder>? configure = null) =>
        Deployment.StartAsync(workers, worker => worker.After = builder =>
        {
            Serve(builder);
            configure?.Invoke(builder.Services.AddRpcNet());
        });

    public void Serve(HostApplicationBuilder builder) => builder.Services.AddSingleton(this).AddRpcNet().AddService<IPapers, Papers>();
}

internal sealed class Papers(Desk desk, Replica replica, TimeProvider time) : IPapers
{
    public async IAsyncEnumerable<int> WatchAsync(bool isQuiet, int received, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        desk.Starts.Enqueue(replica);
        if (!isQuiet)
        {
            yield return received;
        }

        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    public Task<Stream> FollowAsync(long offset, CancellationToken cancellationToken)
    {
        desk.Starts.Enqueue(replica);
        return Task.FromResult<Stream>(ScriptedStream.Stalling(1));
    }

    [RpcConcurrencyLimit(1)]
    public Task<Stream> FetchAsync(long offset, CancellationToken cancellationToken)
    {
        desk.Starts.Enqueue(replica);
        return desk.OnFetch(offset, cancellationToken);
    }

    public async Task<byte[]> PutAsync(Stream content, CancellationToken cancellationToken)
    {
        desk.Starts.Enqueue(replica);
        var bytes = new byte[content.Length];
        await content.ReadExactlyAsync(bytes.AsMemory(0, 100_000), cancellationToken);
        await desk.OnUpload(cancellationToken);
        await content.ReadExactlyAsync(bytes.AsMemory(100_000), cancellationToken);
        Assert.Equal(0, await content.ReadAsync(new byte[1], cancellationToken));
        return bytes;
    }

    public Task<byte[]> AppendAsync(Stream content, CancellationToken cancellationToken) => PutAsync(content, cancellationToken);

    public async Task<Stream> CopyAsync(Stream content, CancellationToken cancellationToken) =>
        new MemoryStream(await PutAsync(content, cancellationToken));

    [RpcConcurrencyLimit(1)]
    public async Task<Stream> PrintAsync(Order order, CancellationToken cancellationToken)
    {
        await StampAsync(order, cancellationToken);
        return ScriptedStream.Stalling(100_000);
    }

    [RpcConcurrencyLimit(1)]
    public async Task StampAsync(Order order, CancellationToken cancellationToken)
    {
        desk.Starts.Enqueue(replica);
        Assert.Equal(1, Interlocked.Increment(ref replica.Running));
        await Task.Delay(TimeSpan.FromSeconds(order.Seconds), time, cancellationToken);
        Interlocked.Decrement(ref replica.Running);
    }
}
