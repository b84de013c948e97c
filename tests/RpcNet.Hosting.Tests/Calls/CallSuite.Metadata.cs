using RpcNet.Hosting.Tests.Calls.Support;
using static RpcNet.Hosting.Tests.Calls.Support.CallKinds;

namespace RpcNet.Hosting.Tests.Calls;

public abstract partial class CallSuite
{
    [Theory(Timeout = Limit)]
    [Turn(94)]
    [MemberData(nameof(Kinds))]
    public async Task Metadata_TextAndBinary_TravelsBothWays(RpcMethodKind kind)
    {
        Exchange.OnCall = static (context, _) =>
        {
            foreach (var (key, value) in context.RequestMetadata)
            {
                if (value.IsBinary)
                {
                    context.Trailers.Add(key, value.Bytes);
                }
                else
                {
                    context.ResponseMetadata.Add(key, value.Text!);
                }
            }

            return default;
        };
        var all = Enumerable.Range(0, 256).Select(static i => (byte)i).ToArray();
        var sent = new RpcMetadata();
        sent.Add("echo-initial", "test_initial_metadata_value");
        sent.Add("echo-initial", SpecialText);
        sent.Add("echo-empty", "");
        sent.Add("echo-trailing-bin", all);
        RpcMetadata? headers = null, trailers = null;
        var client = (await StartAsync()).WithCallOptions(new RpcCallOptions
        {
            Metadata = sent, OnResponseMetadata = m => headers = m, OnTrailers = m => trailers = m,
        });

        await client.CallAsync(kind, new Message([1]));

        Assert.Equal(
            [("echo-initial", "test_initial_metadata_value"), ("echo-initial", SpecialText), ("echo-empty", "")],
            headers!.Select(static e => (e.Key, e.Value.Text!)));
        var (trailer, bytes) = Assert.Single(trailers!);
        Assert.Equal("echo-trailing-bin", trailer);
        Assert.Equal(all, bytes.Bytes.ToArray());
    }

    /// <summary>As HTTP's header names, metadata keys are the same in upper and lower case.</summary>
    [Fact(Timeout = Limit)]
    [Turn(95)]
    public async Task MetadataKey_InAnyCase_IsFound()
    {
        string? seen = null;
        Exchange.OnCall = (context, _) =>
        {
            seen = context.RequestMetadata["Authorization"];
            context.Trailers.Add("X-Request-Id", "7");
            return default;
        };
        var sent = new RpcMetadata();
        sent.Add("AUTHORIZATION", "Bearer t");
        RpcMetadata? trailers = null;
        var client = (await StartAsync()).WithCallOptions(new RpcCallOptions { Metadata = sent, OnTrailers = m => trailers = m });
        await client.PingAsync();
        Assert.Equal("Bearer t", seen);
        Assert.Equal("7", trailers!["x-request-id"]);
    }

    /// <summary>gRPC's GetValue gives the last one.</summary>
    [Fact(Timeout = Limit)]
    [Turn(96)]
    public async Task MetadataKey_Twice_GivesTheFirstValue()
    {
        string? seen = null;
        Exchange.OnCall = (context, _) =>
        {
            seen = context.RequestMetadata["user"];
            return default;
        };
        var sent = Metadata("user", "ann");
        sent.Add("user", "bob");
        await (await StartAsync()).WithMetadata(sent).PingAsync();
        Assert.Equal("ann", seen);
    }

    [Theory(Timeout = Limit)]
    [Turn(97)]
    [InlineData(RpcMethodKind.ServerStreaming)]
    [InlineData(RpcMethodKind.Bidirectional)]
    public async Task ResponseMetadata_OfAStream_ComesWithTheFirstMessage(RpcMethodKind kind)
    {
        Exchange.OnCall = static (context, _) =>
        {
            context.ResponseMetadata.Add("part", "head");
            context.Trailers.Add("part", "tail");
            return default;
        };
        var order = new List<string>();
        var client = (await StartAsync()).WithCallOptions(new RpcCallOptions
        {
            OnResponseMetadata = m => order.Add(m["part"]!), OnTrailers = m => order.Add(m["part"]!),
        });
        var message = new Message([], "body");
        await foreach (var item in kind == RpcMethodKind.ServerStreaming ? client.DownloadAsync(message) : client.ConverseAsync(Stream(message)))
        {
            order.Add(item.Text);
        }

        Assert.Equal(["head", "body", "tail"], order);
    }

    [Theory(Timeout = Limit)]
    [Turn(98)]
    [MemberData(nameof(Kinds))]
    public async Task Metadata_TooLarge_IsRefusedBeforeTheHandlerRuns(RpcMethodKind kind)
    {
        var sent = new RpcMetadata();
        sent.Add("big", new string('x', 63_000));
        var client = await StartAsync();
        var fault = await FaultAsync(() => client.WithMetadata(sent).CallAsync(kind, new Message([])));
        Assert.Equal((RpcStatusCode.ResourceExhausted, false), (fault.Status, fault.MayHaveExecuted));
        Assert.Equal(0, Exchange.Started);
        await client.PingAsync();
    }

    [Fact(Timeout = Limit)]
    [Turn(99)]
    public async Task Context_OfACall_KnowsMethodPeerAndCertificate()
    {
        (string Method, bool Peer, string? Subject) seen = default;
        Exchange.OnCall = (context, _) =>
        {
            seen = (context.Method.FullName, context.RemoteEndPoint is not null, context.PeerCertificate?.Subject);
            return default;
        };
        await (await StartAsync()).AskAsync(new Message([]));
        Assert.Equal(("tests.calls.Exchange/Ask", true, "CN=client"), seen);
    }
}
