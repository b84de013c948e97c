using System.Runtime.InteropServices;
using Grpc.Core;
using RpcNet.Grpc.Calls;
using RpcNet.Grpc.Client;
using Payload = System.ReadOnlyMemory<byte>;

namespace RpcNet.Grpc.Gateway;

/// <summary>Passes the messages, headers, trailers and status of one call between an outside caller and a server, without reading the messages.</summary>
internal sealed class ForwardedCall(GrpcCall call, RpcMethod method, ServerCallContext context, RequestMemory memory, Forwarder forwarder)
{
    private readonly OutsideReads _reads = new();

    // It has no timer and no link, so it needn't be disposed.
    private readonly CancellationTokenSource _inputEnd = new();

    public Task<byte[]> UnaryAsync(byte[] request) => RespondAsync(call.UnaryAsync((RpcUnaryMethod<Payload, Payload>)method, request));

    public Task<byte[]> ClientStreamingAsync(IAsyncStreamReader<byte[]> input) =>
        RespondAsync(call.ClientStreamingAsync((RpcStreamingMethod<RpcEmpty, Payload, Payload>)method, ReadAsync(input)));

    public Task ServerStreamingAsync(byte[] request, IServerStreamWriter<byte[]> output) =>
        StreamAsync((RpcStreamingMethod<Payload, RpcEmpty, Payload>)method, request, input: null, output);

    public Task DuplexAsync(IAsyncStreamReader<byte[]> input, IServerStreamWriter<byte[]> output) =>
        StreamAsync((RpcStreamingMethod<RpcEmpty, Payload, Payload>)method, default, ReadAsync(input), output);

    private static byte[] ToArray(Payload payload) =>
        MemoryMarshal.TryGetArray(payload, out var segment) && segment.Count == segment.Array!.Length ? segment.Array : payload.ToArray();

    private static Metadata ToOutside(IEnumerable<Metadata.Entry> metadata) =>
    [
        .. metadata.Where(static e => !OutsideHeaders.IsReserved(e.Key)).Select(static e => e.IsBinary ? e : new Metadata.Entry(e.Key, OutsideHeaders.ToHeaderValue(e.Value))),
    ];

    /// <summary>Many streams of messages are quiet, so they aren't expected to be large.</summary>
    private IAsyncEnumerable<Payload> ReadAsync(IAsyncStreamReader<byte[]> input) =>
        ReadAsync(input, memory.BeginUpload(length: null, isLarge: false));

    private async IAsyncEnumerable<Payload> ReadAsync(IAsyncStreamReader<byte[]> input, UnreadUpload unread)
    {
        var read = () => input.MoveNext(_inputEnd.Token);
        var lastBytes = 0L;
        while (await _reads.StartAsync(read).ConfigureAwait(false))
        {
            unread.OnRead(input.Current.Length);

            // The enumerators keep a message alive until the next one arrives.
            memory.Call.Set(ref lastBytes, input.Current.Length);
            yield return input.Current;
            unread.OnReading();
        }
    }

    private async Task<byte[]> RespondAsync(Task<Payload> response)
    {
        await FinishAsync(response, SendHeadersAsync()).ConfigureAwait(false);
        var message = await response.ConfigureAwait(false);
        try
        {
            memory.CheckOutput(message.Length);
        }
        catch (RpcFaultException e)
        {
            throw new RpcException(forwarder.ToOutside(method, new Status(StatusCode.ResourceExhausted, e.Message, e)));
        }

        memory.Call.Add(message.Length);
        return ToArray(message);
    }

    private Task StreamAsync<TRequest, TInput>(
        RpcStreamingMethod<TRequest, TInput, Payload> streaming, TRequest request, IAsyncEnumerable<TInput>? input, IServerStreamWriter<byte[]> output)
    {
        var headers = SendHeadersAsync();
        return FinishAsync(call.StreamAsync(streaming, request, input, WriteAsync), headers);

        async Task WriteAsync(Payload message)
        {
            await headers.ConfigureAwait(false);
            memory.CheckOutput(message.Length);
            if (message.Length > OutsideMemory.SmallBytes)
            {
                memory.HoldDownload(message.Length);
            }

            await memory.WaitForWriteAsync(output.WriteAsync(ToArray(message)), message.Length).ConfigureAwait(false);
        }
    }

    private async Task SendHeadersAsync()
    {
        var headers = call.GetHeadersAsync();
        await ((Task)headers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (headers.IsCompletedSuccessfully && call.HasHeaders)
        {
            await context.WriteResponseHeadersAsync(ToOutside(await headers.ConfigureAwait(false))).ConfigureAwait(false);
        }
    }

    /// <exception cref="RpcException">The call has failed.</exception>
    private async Task FinishAsync(Task running, Task headers)
    {
        using var counted = forwarder.Doors.Count(method);
        using var onStopped = forwarder.Stopped.UnsafeRegister(static call => ((GrpcCall)call!).Cancel(), call);
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        GatewayCaching.CheckOutcome(context.GetHttpContext(), call);
        await _reads.EndAsync(static end => end.Cancel(), _inputEnd).ConfigureAwait(false);
        await headers.ConfigureAwait(false);
        context.CancellationToken.ThrowIfCancellationRequested();
        foreach (var trailer in ToOutside(call.Failure?.ListPassedTrailers() ?? call.GetTrailers()))
        {
            context.ResponseTrailers.Add(trailer);
        }

        if (call.Failure is { } failure)
        {
            throw new RpcException(forwarder.ToOutside(method, failure.Status));
        }
    }
}
