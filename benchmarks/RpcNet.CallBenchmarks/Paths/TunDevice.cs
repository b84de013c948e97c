using System.Runtime.InteropServices;
using System.Text;

namespace RpcNet.CallBenchmarks.Paths;

/// <summary>A network device of Linux whose IP packets this process reads and writes. It's removed on disposal.</summary>
internal sealed class TunDevice : IDisposable
{
    private const int ReadWriteWithoutBlocking = 0x80802; // O_RDWR | O_NONBLOCK | O_CLOEXEC
    private const nuint SetInterface = 0x400454CA; // TUNSETIFF
    private const short PlainIpPackets = 0x1001; // IFF_TUN | IFF_NO_PI
    private const long Readable = 1; // POLLIN

    private readonly int _file;

    /// <exception cref="IOException">The system doesn't allow it.</exception>
    public TunDevice(string name)
    {
        var request = new byte[40];
        Encoding.ASCII.GetBytes(name, request);
        BitConverter.TryWriteBytes(request.AsSpan(16), PlainIpPackets);
        _file = Open("/dev/net/tun\0"u8.ToArray(), ReadWriteWithoutBlocking);
        if (_file < 0 || Control(_file, SetInterface, request) < 0)
        {
            throw new IOException($"A TUN device can't be created: {Marshal.GetLastPInvokeErrorMessage()}.");
        }
    }

    /// <returns>The length of the packet; negative if none is waiting.</returns>
    public int Read(byte[] buffer) => (int)Read(_file, buffer, buffer.Length);

    public void Write(byte[] packet, int length) => _ = Write(_file, packet, length);

    /// <summary>Waits for a packet. The timeout must be less than a second.</summary>
    public void Wait(TimeSpan timeout) =>
        _ = Poll([(uint)_file | (Readable << 32)], 1, [0, (long)timeout.TotalNanoseconds], 0);

    public void Dispose() => _ = Close(_file);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open(byte[] path, int flags);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static extern int Control(int file, nuint request, byte[] argument);

    [DllImport("libc", EntryPoint = "read")]
    private static extern nint Read(int file, byte[] buffer, nint length);

    [DllImport("libc", EntryPoint = "write")]
    private static extern nint Write(int file, byte[] buffer, nint length);

    [DllImport("libc", EntryPoint = "ppoll")]
    private static extern int Poll(long[] files, nint count, long[] timeout, nint signals);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int Close(int file);
}
