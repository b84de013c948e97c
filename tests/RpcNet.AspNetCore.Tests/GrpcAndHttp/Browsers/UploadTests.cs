using System.Security.Cryptography;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace AspNetCore.Tests.GrpcAndHttp.Browsers;

/// <summary>A front end sends an idempotent upload again.</summary>
public sealed class UploadTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    [InlineData(20_000_000)]
    public async Task Upload_TwoWorkersCrash_ArrivesWholeAtTheThird(int length)
    {
        var stacks = new Stacks();
        await using var deployment = await stacks.CreateDeployment().StartAsync();
        await deployment.AddWorkerAsync();
        await deployment.AddWorkerAsync();
        var attempts = 0;
        stacks.OnUpload = async (worker, token) =>
        {
            if (Interlocked.Increment(ref attempts) < 3)
            {
                deployment.Seed.Network.Kill((InMemoryTransport)worker.GetRequiredService<ITransport>());
                await Task.Delay(Timeout.Infinite, token);
            }
        };
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        using var content = new ByteArrayContent(bytes) { Headers = { ContentType = new("image/png") } };

        using var response = await deployment.Front.Http.PostAsync("/doors.v1.Archive/Put", content, Token);

        Assert.Equal($"\"image/png {Convert.ToHexString(SHA256.HashData(bytes))}\"", await response.Content.ReadAsStringAsync(Token));
        Assert.Equal(3, attempts);
    }
}
