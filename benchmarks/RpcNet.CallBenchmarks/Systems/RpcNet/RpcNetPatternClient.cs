using System.Diagnostics;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Patterns;
using RpcNet.Hosting;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The patterns, with the client of a host.</summary>
internal sealed class RpcNetPatternClient(IHost host, string target) : PatternClient
{
    private readonly IPatterns _client = host.Services.GetRequiredService<IPatterns>();

    public override async Task<IAsyncDisposable> OpenAnotherAsync(byte[] payload)
    {
        var channel = host.Services.GetRequiredService<IRpcChannelFactory>().Create(target);
        await channel.CreateClient<IPatterns>().EchoAsync(new Note(1, PatternData.Text));
        return channel;
    }

    public override ValueTask DisposeAsync() => new(LoadHost.StopAsync(host));

    protected override Task EchoAsync() => _client.EchoAsync(new Note(1, PatternData.Text));

    protected override async Task PlayPingPongAsync(Workload workload)
    {
        var notes = Channel.CreateUnbounded<Note>();
        notes.Writer.TryWrite(new Note(Stopwatch.GetTimestamp(), PatternData.Text));
        await foreach (var echo in _client.ChatAsync(notes.Reader.ReadAllAsync()))
        {
            workload.Completed(echo.Number);
            if (workload.Stopped)
            {
                notes.Writer.Complete();
            }
            else
            {
                notes.Writer.TryWrite(new Note(Stopwatch.GetTimestamp(), PatternData.Text));
            }
        }
    }

    protected override async Task ReadShortStreamAsync()
    {
        var count = 0;
        await foreach (var _ in _client.ListAsync(PatternData.ShortStreamItems))
        {
            count++;
        }

        Check(count, PatternData.ShortStreamItems);
    }

    protected override async Task ReadTokensAsync(Workload workload)
    {
        await foreach (var token in _client.GenerateAsync())
        {
            workload.Completed(token.Number);
            if (workload.Stopped)
            {
                break;
            }
        }
    }

    protected override async Task ReadPageAsync() => Check((await _client.GetPageAsync(1)).Content.Length, PatternData.PageBytes);

    protected override async Task FindMissingAsync()
    {
        try
        {
            await _client.FindAsync(1);
            throw new InvalidDataException("The call has succeeded.");
        }
        catch (RpcFaultException e) when (e.Status == RpcStatusCode.NotFound)
        {
            // That's the expected answer.
        }
    }

    protected override async Task ReadFullStreamAsync(Workload workload, Workload.StreamCounter items)
    {
        await foreach (var _ in _client.ListAsync(long.MaxValue))
        {
            items.Items++;
            if (workload.Stopped)
            {
                break;
            }
        }
    }

    protected override Task WaitAsync() => _client.WaitAsync(new Note(1, PatternData.Text));

    protected override async Task DownloadAsync(Workload.StreamCounter mebibytes)
    {
        await using var file = await _client.DownloadAsync();
        var buffer = new byte[PatternData.ChunkBytes];
        var (before, bytes) = (mebibytes.Items, 0);
        while (await file.ReadAsync(buffer) is var read and > 0)
        {
            bytes += read;
            mebibytes.Items = before + (bytes >> 20);
        }

        Check(bytes, PatternData.DownloadBytes);
    }
}
