using RpcNet.Hosting.Tests.Calls.Support;

namespace RpcNet.Hosting.Tests.Calls.Deployments;

/// <summary>Downloads that resume with another version of their file, and compete for one slot while they compare it.</summary>
public sealed class DownloadFailoverTests : TargetTests
{
    private const int Downloads = 3;

    private readonly Desk _desk = new();

    [Theory]
    [MemberData(nameof(All))]
    public async Task Downloads_FileChangesDuringACrash_AreWholeOrFail(TargetKind kind)
    {
        await using var d = await _desk.StartAsync(1);
        var client = d.Channel(kind).CreateClient<IPapers>();
        byte[] grown = [.. Enumerable.Repeat((byte)1, 100_000), .. new byte[200_000]];

        foreach (var download in await CrashAsync(d, client, grown))
        {
            Assert.Equal(grown, await d.FinishAsync(download));
        }

        foreach (var download in await CrashAsync(d, client, new byte[300_000]))
        {
            Assert.Equal(RpcStatusCode.Aborted, (await d.FaultAsync(() => download)).Status);
        }
    }

    /// <summary>Starts downloads that get half of 200,000 ones, and then restarts their worker with other bytes.</summary>
    private async Task<Task<byte[]>[]> CrashAsync(Deployment d, IPapers client, byte[] next)
    {
        _desk.OnFetch = static (_, _) => Task.FromResult<Stream>(new RpcFile(ScriptedStream.Stalling(100_000), length: 200_000));
        Task<byte[]>[] downloads = [.. Enumerable.Range(0, Downloads).Select(_ => d.Cluster.RunAsync(() => DownloadAsync(client)))];
        await d.AdvanceAsync(1);
        _desk.OnFetch = async (offset, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(0.2), d.Cluster.Time, token);
            return new MemoryStream(next) { Position = offset };
        };
        await d.Cluster.KillAsync(d.Workers[0].Name);
        await d.StartAsync(d.Workers[0]);
        return downloads;
    }

    private static async Task<byte[]> DownloadAsync(IPapers client)
    {
        await using var file = await client.FetchAsync();
        var bytes = new MemoryStream();
        await file.CopyToAsync(bytes);
        return bytes.ToArray();
    }
}
