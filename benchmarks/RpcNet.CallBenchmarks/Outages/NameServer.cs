using System.Net;
using System.Net.Sockets;
using System.Text;
using RpcNet.CallBenchmarks.Coordination;

namespace RpcNet.CallBenchmarks.Outages;

/// <summary>A DNS server on the router that knows only <see cref="Name"/>, and drops the first query for it.</summary>
/// <remarks>The messages are those of RFC 1035, section 4.1.</remarks>
internal sealed class NameServer : IAsyncDisposable
{
    public const string Name = "server.outages.test";

    private const int Port = 53;
    private const int HeaderLength = 12;
    private const int TypeAndClassLength = 4;
    private const byte NoError = 0;
    private const byte NameError = 3;

    private static readonly byte[] EncodedName =
        [.. Name.Split('.').SelectMany(static label => Encoding.ASCII.GetBytes($"{(char)label.Length}{label}")), 0];

    private readonly CancellationTokenSource _stop = new();
    private readonly string _folder;
    private readonly byte[] _serverAddress;
    private readonly UdpClient _socket;
    private readonly Task _serving;
    private volatile bool _hasDropped;

    /// <param name="server">The host that has the name.</param>
    /// <param name="folder">A folder for the resolver's files.</param>
    public NameServer(NetworkHost server, string folder)
    {
        var address = NetworkHost.ReserveAddress();
        NetworkNamespace.IpBatch([], $"address add {address}/32 dev lo");
        File.WriteAllText(Path.Combine(folder, "resolv.conf"), $"nameserver {address}\n");

        // On many machines, glibc would otherwise ask systemd-resolved.
        File.WriteAllText(Path.Combine(folder, "nsswitch.conf"), "hosts: files dns\n");
        _folder = folder;
        _serverAddress = IPAddress.Parse(server.Address).GetAddressBytes();
        _socket = new UdpClient(new IPEndPoint(IPAddress.Parse(address), Port));
        _serving = ServeAsync();
    }

    /// <summary>The words before a command that uses this server. Only that command sees the changed files.</summary>
    public string[] Enter =>
    [
        "unshare", "--mount", "--propagation", "private", "sh", "-c",
        "for f in resolv.conf nsswitch.conf; do mount --bind \"$0/$f\" /etc/$f || exit; done; exec \"$@\"", _folder,
    ];

    public bool HasDropped => _hasDropped;

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving;
        _socket.Dispose();
        _stop.Dispose();
    }

    /// <summary>Makes an answer, with at most one record, from a query's id and question.</summary>
    private static byte[] CreateAnswer(ReadOnlySpan<byte> query, int questionEnd, byte code, byte[] record)
    {
        // An authoritative response of a recursive server.
        byte[] flags = [0x85, (byte)(0x80 | code)];
        byte[] counts = [0, 1, 0, (byte)(record.Length > 0 ? 1 : 0), 0, 0, 0, 0];
        return [.. query[..2], .. flags, .. counts, .. query[HeaderLength..questionEnd], .. record];
    }

    private async Task ServeAsync()
    {
        try
        {
            while (true)
            {
                var query = await _socket.ReceiveAsync(_stop.Token);
                if (Answer(query.Buffer) is { } answer)
                {
                    await _socket.SendAsync(answer, query.RemoteEndPoint, _stop.Token);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The deployment has ended.
        }
    }

    /// <returns>Null if the query is dropped.</returns>
    private byte[]? Answer(ReadOnlySpan<byte> query)
    {
        var nameLength = query.Length > HeaderLength ? query[HeaderLength..].IndexOf((byte)0) + 1 : 0;
        var nameEnd = HeaderLength + nameLength;
        var questionEnd = nameEnd + TypeAndClassLength;
        if (nameLength == 0 || questionEnd > query.Length)
        {
            return null;
        }

        if (!query[HeaderLength..nameEnd].SequenceEqual(EncodedName))
        {
            return CreateAnswer(query, questionEnd, NameError, []);
        }

        if (!_hasDropped)
        {
            _hasDropped = true;
            return null;
        }

        var asksForIPv4 = query[nameEnd..questionEnd] is [0, 1, 0, 1];
        if (!asksForIPv4)
        {
            return CreateAnswer(query, questionEnd, NoError, []);
        }

        // A pointer to the question's name, type A, class IN, a lifetime of 30 s, and four bytes of data.
        byte[] record = [0xC0, HeaderLength, 0, 1, 0, 1, 0, 0, 0, 30, 0, 4, .. _serverAddress];
        return CreateAnswer(query, questionEnd, NoError, record);
    }
}
