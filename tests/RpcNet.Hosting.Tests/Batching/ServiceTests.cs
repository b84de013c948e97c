using Microsoft.Extensions.DependencyInjection;
using RpcNet.Batching;
using RpcNet.Testing;

namespace RpcNet.Hosting.Tests.Batching;

[RpcService("tests.v1.Lengths")]
public interface ILengths
{
    ValueTask<int> MeasureAsync(string text, CancellationToken cancellationToken = default);
}

public sealed class Lengths(RpcBatcher<string, int> batcher) : ILengths
{
    public ValueTask<int> MeasureAsync(string text, CancellationToken cancellationToken) => new(batcher.InvokeAsync(text, cancellationToken));
}

/// <summary>A batcher behind a service, as in docs/integrations/models.md.</summary>
public sealed class ServiceTests
{
    [Fact]
    public async Task Callers_KeepTheirOwnDeadlines()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await RpcTestHost.StartAsync(builder =>
        {
            builder.Services.AddRpcBatcher<string, int>(async (_, texts, cancellationToken) =>
            {
                await gate.Task.WaitAsync(cancellationToken);
                return [.. texts.Select(static t => t.Length)];
            });
            builder.Services.AddRpcNet().AddService<ILengths, Lengths>();
        });
        var client = host.CreateClient<ILengths>();

        var patient = client.MeasureAsync("four").AsTask();
        var late = await Assert.ThrowsAsync<RpcFaultException>(() => client.WithTimeout(TimeSpan.FromMilliseconds(200)).MeasureAsync("sixsix").AsTask());
        gate.SetResult();

        Assert.Equal(RpcStatusCode.DeadlineExceeded, late.Status);
        Assert.Equal(4, await patient);
    }
}
