using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace RpcNet.Coordination.Tests.Support;

/// <summary>A process that a test has started, with its output.</summary>
internal sealed class Child : IDisposable
{
    public const int Quit = 3, Kill = 9, Term = 15, Continue = 18, Stop = 19;

    private readonly Process _process;

    public Child(string program, params string[] arguments)
    {
        _process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true, WorkingDirectory = Path.GetTempPath() })!;
        _process.OutputDataReceived += (_, line) => Lines.Enqueue(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => Lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>Where eng/stores-prerequisites.sh puts servers.</summary>
    public static string Stores { get; } = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "../../../../../artifacts/stores"));

    public ConcurrentQueue<string> Lines { get; } = new();

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>Returns a port below those that the system hands out, so that no other test gets it before it's bound.</summary>
    public static int FindPort()
    {
        for (var attempt = 0; ; attempt++)
        {
            var address = new IPEndPoint(IPAddress.Loopback, Random.Shared.Next(20_000, 30_000));
            using Socket tcp = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp), udp = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            try
            {
                tcp.Bind(address);
                udp.Bind(address);
                return address.Port;
            }
            catch (SocketException) when (attempt < 20)
            {
            }
        }
    }

    public static async Task WaitAsync(Func<Task<bool>> condition, Func<string> otherwise)
    {
        var started = Stopwatch.StartNew();
        while (!await condition())
        {
            Assert.True(started.Elapsed < TimeSpan.FromMinutes(2), started.Elapsed < TimeSpan.FromMinutes(2) ? null : otherwise());
            await Task.Delay(50, TestContext.Current.CancellationToken);
        }
    }

    public void Signal(int signal) => Assert.Equal(0, SendSignal(Id, signal));

    public async Task<int> ExitAsync(int minutes = 2)
    {
        await _process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(minutes));
        return _process.ExitCode;
    }

    public override string ToString() => string.Join('\n', Lines.TakeLast(60));

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit(TimeSpan.FromSeconds(30));
        _process.Dispose();
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int SendSignal(int process, int signal);
}
