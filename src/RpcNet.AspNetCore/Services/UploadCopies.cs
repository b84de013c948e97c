using Microsoft.Extensions.Logging;
using RpcNet.Diagnostics;

namespace RpcNet.AspNetCore.Services;

/// <summary>The room for each <see cref="UploadCopy"/> of this process. Thread-safe.</summary>
internal sealed partial class UploadCopies(ILogger logger, TimeProvider time)
{
    /// <summary>Twenty uploads of 50 MB. Callers outside must not be able to fill the disk.</summary>
    private const long MaxBytes = 1L << 30;

    /// <summary>ASP.NET Core keeps about as much of a buffered request in memory.</summary>
    private const int MaxMemoryBytes = 32 * 1024;

    private static long s_bytes;

    private readonly LogLimiter _log = LogLimiter.ForCalls(time);

    /// <summary>Where ASP.NET Core buffers requests.</summary>
    private static string Folder => Environment.GetEnvironmentVariable("ASPNETCORE_TEMP") ?? Path.GetTempPath();

    /// <param name="bytes">What a copy is about to add.</param>
    /// <param name="wholeBytes">What the copy will have in the end, as far as that's known.</param>
    /// <exception cref="IOException">There's no room.</exception>
    public static void Reserve(int bytes, long wholeBytes)
    {
        if (Interlocked.Add(ref s_bytes, bytes) > MaxBytes || wholeBytes > MaxBytes)
        {
            Release(bytes);
            throw new IOException($"The copies of uploads would exceed {MaxBytes >> 30} GiB.");
        }
    }

    public static void Release(long bytes) => Interlocked.Add(ref s_bytes, -bytes);

    /// <summary>Returns an empty stream that leaves nothing behind, even if the process is killed.</summary>
    public static Stream Create(long? length)
    {
        if (length <= MaxMemoryBytes)
        {
            var memory = new MemoryStream(new byte[length.Value]);
            memory.SetLength(0);
            return memory;
        }

        var path = Path.Combine(Folder, $"rpcnet-{Guid.NewGuid():N}.tmp");
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, BufferSize = 0 };
        if (OperatingSystem.IsWindows())
        {
            options.Options = FileOptions.DeleteOnClose;
            return new FileStream(path, options);
        }

        options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        File.Delete(path);
        return file;
    }

    public void LogDropped(Exception cause) => _log.Log(count => LogNoCopy(logger, cause.Message, count));

    [LoggerMessage(6007, LogLevel.Warning,
        "An upload goes on without a copy, so it will fail if its worker is lost. ASPNETCORE_TEMP names the folder for copies. "
        + "{Reason} ({Suppressed} similar messages suppressed)")]
    private static partial void LogNoCopy(ILogger logger, string reason, long suppressed);
}
