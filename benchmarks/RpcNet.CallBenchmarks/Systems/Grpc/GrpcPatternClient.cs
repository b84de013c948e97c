using System.Diagnostics;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Hosting;
using RpcNet.CallBenchmarks.Measuring;
using RpcNet.CallBenchmarks.Patterns;
using RpcNet.CallBenchmarks.Systems.GrpcContract;

namespace RpcNet.CallBenchmarks.Systems;

/// <summary>The patterns, with the generated gRPC client.</summary>
internal sealed class GrpcPatternClient(IHost host, Func<GrpcChannel> createChannel) : PatternClient
{
    private readonly PatternService.PatternServiceClient _client = new(createChannel());

    public override async Task<IAsyncDisposable> OpenAnotherAsync(byte[] payload)
    {
        var channel = createChannel();
        await new PatternService.PatternServiceClient(channel).EchoAsync(CreateNote(1));
        return new GrpcLoadClient.Opened(channel);
    }

    public override ValueTask DisposeAsync() => new(LoadHost.StopAsync(host));

    protected override Task EchoAsync() => _client.EchoAsync(CreateNote(1)).ResponseAsync;

    protected override async Task PlayPingPongAsync(Workload workload)
    {
        using var call = _client.Chat();
        while (!workload.Stopped)
        {
            await call.RequestStream.WriteAsync(CreateNote(Stopwatch.GetTimestamp()));
            await call.ResponseStream.MoveNext(CancellationToken.None);
            workload.Completed(call.ResponseStream.Current.Number);
        }

        await call.RequestStream.CompleteAsync();
        await call.ResponseStream.MoveNext(CancellationToken.None);
    }

    protected override async Task ReadShortStreamAsync()
    {
        using var call = _client.List(new Query { Number = PatternData.ShortStreamItems });
        var count = 0;
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            count++;
        }

        Check(count, PatternData.ShortStreamItems);
    }

    protected override async Task ReadTokensAsync(Workload workload)
    {
        using var call = _client.Generate(new Query());
        while (!workload.Stopped && await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            workload.Completed(call.ResponseStream.Current.Number);
        }
    }

    protected override async Task ReadPageAsync() =>
        Check((await _client.GetPageAsync(new Query { Number = 1 })).Content.Length, PatternData.PageBytes);

    protected override async Task FindMissingAsync()
    {
        try
        {
            await _client.FindAsync(new Query { Number = 1 });
            throw new InvalidDataException("The call has succeeded.");
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // That's the expected answer.
        }
    }

    protected override async Task ReadFullStreamAsync(Workload workload, Workload.StreamCounter items)
    {
        using var call = _client.List(new Query { Number = long.MaxValue });
        while (!workload.Stopped && await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            items.Items++;
        }
    }

    protected override Task WaitAsync() => _client.WaitAsync(CreateNote(1)).ResponseAsync;

    protected override async Task DownloadAsync(Workload.StreamCounter mebibytes)
    {
        using var call = _client.Download(new Query());
        var (before, bytes) = (mebibytes.Items, 0);
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            bytes += call.ResponseStream.Current.Content.Length;
            mebibytes.Items = before + (bytes >> 20);
        }

        Check(bytes, PatternData.DownloadBytes);
    }

    private static NoteMessage CreateNote(long number) => new() { Number = number, Text = PatternData.Text };
}
