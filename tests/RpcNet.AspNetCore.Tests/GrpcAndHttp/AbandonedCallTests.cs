using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AspNetCore.Tests.GrpcAndHttp;

/// <summary>The caller writes HTTP/2 to a blocking socket, so it can call and cancel while the process has no free thread.</summary>
[Collection(nameof(OverloadTests))]
[Tier(Tier.CI)]
public sealed class AbandonedCallTests
{
    private const int Count = 50;

    // RFC 9113 section 6.
    private const byte Data = 0;
    private const byte Headers = 1;
    private const byte Reset = 3;
    private const byte Settings = 4;
    private const byte Unknown = 99;
    private const byte EndStream = 1;
    private const byte EndHeaders = 4;
    private const byte Cancel = 8;

    public static MatrixTheoryData<Door, string> Calls => TestRun.IsNightly
        ? new([Door.HttpLocal, Door.HttpForwarded, Door.Gateway, Door.GrpcWeb], ["Ask", "Download", "Upload"])
        : new([Door.HttpForwarded, Door.Gateway], ["Upload"]);

    [Theory(Timeout = 60_000)]
    [MemberData(nameof(Calls))]
    public async Task Calls_CancelledWhileThePoolWasBlocked_NeverStart(Door door, string method)
    {
        await using var deployment = await new Deployment().StartAsync(TimeProvider.System);
        var site = door == Door.HttpLocal ? deployment.Worker : deployment.Front;
        var streams = Enumerable.Range(0, 2 * Count).Select(static i => (byte)((2 * i) + 1)).ToArray();
        using var caller = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        caller.Connect(IPAddress.Loopback, site.Http2Address.Port);
        Send([.. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, 0, [])]);
        Send(streams[..Count].SelectMany(stream => CreateRequest(door, method, stream)));
        await Eventually.True(() => CountFinished() == Count);

        using (var pool = new BlockedPool())
        {
            var blockedAt = TimeProvider.System.GetTimestamp();
            Assert.True(pool.WaitFor(() => TimeProvider.System.GetElapsedTime(blockedAt).TotalSeconds > 0.5));
            Send(streams[Count..].SelectMany(stream => CreateRequest(door, method, stream)));

            // Other traffic lies between the requests and their cancellations. The last caller stays.
            Send(Enumerable.Repeat(Frame(Unknown, 0, 0, []), 3000).SelectMany(static frame => frame));
            Send(streams[Count..^1].SelectMany(static stream => Frame(Reset, 0, stream, [0, 0, 0, Cancel])));
            Assert.True(pool.WaitFor(() => TimeProvider.System.GetElapsedTime(blockedAt).TotalSeconds > 2.2));
        }

        await Eventually.True(() => deployment.Script.Started > Count && Logged("Request starting") == CountFinished());
        Assert.Equal(1, deployment.Script.Started - Count);
        Assert.DoesNotContain(site.Log.Entries, static e => e.Id.Name is "ApplicationError" or "UnhandledException");

        void Send(IEnumerable<byte> bytes) => caller.Send(bytes.ToArray());

        int CountFinished() => Logged("Request finished");

        int Logged(string start) => site.Log.Entries.Count(e => e.Text.StartsWith(start, StringComparison.Ordinal));
    }

    private static byte[] CreateRequest(Door door, string method, byte stream)
    {
        var (service, type, body) = door switch
        {
            Door.Gateway => ("Probe", "grpc", "\0\0\0\0\0"),
            Door.GrpcWeb => ("Probe", "grpc-web", "\0\0\0\0\0"),
            _ => ("Contract", "json", """{"text":"a"}"""),
        };
        var headers = Field(":method", "POST") + Field(":scheme", "http") + Field(":authority", "localhost")
            + Field(":path", $"/doors.v1.{service}/{method}") + Field("content-type", $"application/{type}");
        return
        [
            .. Frame(Headers, EndHeaders, stream, Encoding.ASCII.GetBytes(headers)),
            .. Frame(Data, EndStream, stream, Encoding.ASCII.GetBytes(body)),
        ];
    }

    // RFC 7541 section 6.2.2.
    private static string Field(string name, string value) => $"\0{(char)name.Length}{name}{(char)value.Length}{value}";

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, 0, checked((byte)payload.Length), type, flags, 0, 0, 0, stream, .. payload];
}
