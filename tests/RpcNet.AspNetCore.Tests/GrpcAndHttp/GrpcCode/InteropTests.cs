using Doors.Protos;
using Google.Protobuf;
using Grpc.Core;

namespace AspNetCore.Tests.GrpcAndHttp.GrpcCode;

/// <summary>The cases of gRPC's interop tests (doc/interop-test-descriptions.md) that need no cloud account, with their names and sizes.</summary>
[Tier(Tier.CI)]
public sealed class InteropTests
{
    private const int Limit = 90_000;
    private const string Special = "\t\ntest with whitespace\r\nand Unicode BMP ☺ and non-BMP 😈\t\n";

    private static readonly int[] RequestSizes = [27182, 8, 1828, 45904];
    private static readonly int[] ResponseSizes = [31415, 9, 2653, 58979];

    private static readonly Dictionary<string, Func<Script, ChannelBase, Probe.ProbeClient, Task>> Cases = new()
    {
        ["empty_unary"] = static async (_, _, client) => Assert.Equal(0, (await client.AskAsync(new Note())).CalculateSize()),
        ["large_unary"] = static (script, _, client) => LargeUnaryAsync(script, client, headers: null),
        ["client_compressed_unary"] = static async (script, _, client) =>
        {
            script.OnGrpcCall = ExpectCompressed;
            await FailsAsync(StatusCode.InvalidArgument, LargeUnaryAsync(script, client, Compressed("identity")));
            await LargeUnaryAsync(script, client, Compressed());
        },
        ["server_compressed_unary"] = static (script, _, client) =>
        {
            script.OnGrpcCall = static context => context.WriteResponseHeadersAsync(Compressed());
            return LargeUnaryAsync(script, client, headers: null);
        },
        ["client_streaming"] = static (script, _, client) => ClientStreamingAsync(script, client, headers: null),
        ["client_compressed_streaming"] = static async (script, _, client) =>
        {
            script.OnGrpcCall = ExpectCompressed;
            using var probe = client.Upload(Compressed("identity"));
            await FailsAsync(StatusCode.InvalidArgument, probe.ResponseAsync);
            await ClientStreamingAsync(script, client, Compressed());
        },
        ["server_streaming"] = static (script, _, client) => ServerStreamingAsync(script, client),
        ["server_compressed_streaming"] = static (script, _, client) =>
        {
            script.OnGrpcCall = static context => context.WriteResponseHeadersAsync(Compressed());
            return ServerStreamingAsync(script, client);
        },
        ["ping_pong"] = static async (script, _, client) =>
        {
            script.Converse = static async (input, output, _) =>
            {
                await foreach (var note in input.ReadAllAsync())
                {
                    await output.WriteAsync(Sized(int.Parse(note.Text)));
                }
            };
            using var call = client.Converse();
            foreach (var (sent, wanted) in RequestSizes.Zip(ResponseSizes))
            {
                await call.RequestStream.WriteAsync(new Note(Sized(sent)) { Text = $"{wanted}" });
                Assert.True(await call.ResponseStream.MoveNext());
                Assert.Equal(wanted, call.ResponseStream.Current.Body.Length);
            }

            await call.RequestStream.CompleteAsync();
            Assert.False(await call.ResponseStream.MoveNext());
        },
        ["empty_stream"] = static async (_, _, client) =>
        {
            using var call = client.Converse();
            await call.RequestStream.CompleteAsync();
            Assert.False(await call.ResponseStream.MoveNext());
            Assert.Equal(StatusCode.OK, call.GetStatus().StatusCode);
        },
        ["custom_metadata"] = static async (script, _, client) =>
        {
            script.OnGrpcCall = static context =>
            {
                context.ResponseTrailers.Add(context.RequestHeaders.Get("x-grpc-test-echo-trailing-bin")!);
                return context.WriteResponseHeadersAsync([context.RequestHeaders.Get("x-grpc-test-echo-initial")!]);
            };
            var sent = new Metadata { { "x-grpc-test-echo-initial", "test_initial_metadata_value" }, { "x-grpc-test-echo-trailing-bin", [0xab, 0xab, 0xab] } };
            using var unary = client.AskAsync(Sized(271828), sent);
            using var duplex = client.Converse(sent);
            await duplex.RequestStream.WriteAsync(Sized(271828));
            await duplex.RequestStream.CompleteAsync();
            Assert.Equal(await unary, await duplex.ResponseStream.ReadAllAsync().SingleAsync());
            Assert.All([await unary.ResponseHeadersAsync, await duplex.ResponseHeadersAsync], h => Assert.Equal(sent[0].Value, h.GetValue(sent[0].Key)));
            Assert.All([unary.GetTrailers(), duplex.GetTrailers()], t => Assert.Equal(sent[1].ValueBytes, t.GetValueBytes(sent[1].Key)));
        },
        ["status_code_and_message"] = static (script, _, client) => StatusAsync(script, client, "test status message"),
        ["special_status_message"] = static (script, _, client) => StatusAsync(script, client, Special),
        ["unimplemented_method"] = static (_, _, client) => FailsAsync(StatusCode.Unimplemented, client.NotOverriddenAsync(new Note()).ResponseAsync),
        ["unimplemented_service"] = static (_, channel, _) => FailsAsync(StatusCode.Unimplemented, new Absent.AbsentClient(channel).AskAsync(new Note()).ResponseAsync),
        ["cancel_after_begin"] = static async (_, _, client) =>
        {
            using var cancellation = new CancellationTokenSource();
            using var call = client.Upload(cancellationToken: cancellation.Token);
            await cancellation.CancelAsync();
            await FailsAsync(StatusCode.Cancelled, call.ResponseAsync);
        },
        ["cancel_after_first_response"] = static async (_, _, client) =>
        {
            using var cancellation = new CancellationTokenSource();
            using var call = client.Converse(cancellationToken: cancellation.Token);
            await call.RequestStream.WriteAsync(Sized(27182));
            Assert.True(await call.ResponseStream.MoveNext());
            await cancellation.CancelAsync();
            await FailsAsync(StatusCode.Cancelled, call.ResponseStream.MoveNext());
            Assert.Equal(StatusCode.Cancelled, call.GetStatus().StatusCode);
        },
        ["timeout_on_sleeping_server"] = static async (script, _, client) =>
        {
            script.OnGrpcCall = static context => Task.Delay(Timeout.Infinite, context.CancellationToken);
            using var call = client.Converse(deadline: DateTime.UtcNow.AddMilliseconds(1));
            await call.RequestStream.WriteAsync(Sized(27182)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await FailsAsync(StatusCode.DeadlineExceeded, call.ResponseStream.MoveNext());
        },
    };

    [Theory(Timeout = Limit)]
    [InlineData(Way.Kestrel)]
    [InlineData(Way.Direct)]
    [InlineData(Way.Gateway)]
    public async Task AllCases_Pass(Way way)
    {
        await using var deployment = await GrpcFixture.StartAsync();
        var (channel, defaults, script) = (deployment.ChannelOf(way), new Script(), deployment.Script);
        await Assert.AllAsync(Cases, async interop =>
        {
            (script.OnGrpcCall, script.Ask, script.Download, script.Upload, script.Converse) = (defaults.OnGrpcCall, defaults.Ask, defaults.Download, defaults.Upload, defaults.Converse);
            await interop.Value(script, channel, new Probe.ProbeClient(channel));
            await Eventually.True(() => script.Running == 0);
        });
    }

    internal static async Task<RpcException> FailsAsync(StatusCode expected, Task call)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.True(failure.StatusCode == expected, failure.ToString());
        return failure;
    }

    private static Note Sized(int size) => new() { Body = ByteString.CopyFrom(new byte[size]) };

    private static Metadata Compressed(string encoding = "gzip") => new() { { "grpc-internal-encoding-request", encoding } };

    private static Task ExpectCompressed(ServerCallContext context) => context.GetHttpContext().Request.Headers.GrpcEncoding == "gzip"
        ? Task.CompletedTask
        : throw new RpcException(new Status(StatusCode.InvalidArgument, "The request isn't compressed."));

    private static async Task LargeUnaryAsync(Script script, Probe.ProbeClient client, Metadata? headers)
    {
        script.Ask = static (note, _) => Task.FromResult(Sized(note.Body.Length == 271828 ? 314159 : 0));
        Assert.Equal(Sized(314159), await client.AskAsync(Sized(271828), headers));
    }

    private static async Task ClientStreamingAsync(Script script, Probe.ProbeClient client, Metadata? headers)
    {
        script.Upload = static async (input, _) => new Note { Text = $"{await input.ReadAllAsync().Select(static n => n.Body.Length).SumAsync()}" };
        using var call = client.Upload(headers);
        foreach (var size in RequestSizes)
        {
            await call.RequestStream.WriteAsync(Sized(size));
        }

        await call.RequestStream.CompleteAsync();
        Assert.Equal("74922", (await call).Text);
    }

    private static async Task ServerStreamingAsync(Script script, Probe.ProbeClient client)
    {
        script.Download = static async (_, output, _) =>
        {
            foreach (var size in ResponseSizes)
            {
                await output.WriteAsync(Sized(size));
            }
        };
        using var call = client.Download(new Note());
        Assert.Equal(ResponseSizes, await call.ResponseStream.ReadAllAsync().Select(static n => n.Body.Length).ToListAsync());
    }

    private static async Task StatusAsync(Script script, Probe.ProbeClient client, string message)
    {
        script.OnGrpcCall = context => Task.FromResult(context.Status = new Status(StatusCode.Unknown, message));
        Assert.Equal(message, (await FailsAsync(StatusCode.Unknown, client.AskAsync(new Note()).ResponseAsync)).Status.Detail);
        using var duplex = client.Converse();
        await duplex.RequestStream.CompleteAsync();
        Assert.Equal(message, (await FailsAsync(StatusCode.Unknown, duplex.ResponseStream.MoveNext())).Status.Detail);
    }
}
