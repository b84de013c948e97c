using System.Collections.Concurrent;
using RpcNet.Framing;

namespace RpcNet.Client.Internal;

/// <summary>
/// Fits a call's arguments to the server of a connection. A current server is told their form. One of 0.1 or 0.2 reads only the form of its
/// own contract, which its answer to <see cref="Probe"/> shows: design/decisions/0031-requests-state-the-form-of-their-arguments.md.
/// </summary>
/// <param name="readsArgumentForms">From the server's SETTINGS.</param>
internal sealed class ServerParameters(bool readsArgumentForms)
{
    private const int Several = 2;

    private ConcurrentDictionary<string, int>? _counts;

    /// <summary>An empty list, then a byte that MessagePack never uses. No contract can read it, so no filter or handler runs.</summary>
    public static ReadOnlyMemory<byte> Probe { get; } = new byte[] { 0x90, 0xc1 };

    public bool NeedsProbe(RpcMethod method) =>
        !readsArgumentForms
        && method.ArgumentForm is ArgumentForm.OptionalValue or ArgumentForm.OptionalList or ArgumentForm.ListWithOneRequired
        && _counts?.ContainsKey(method.FullName) != true;

    public FrameFlags FlagsOf(RpcMethod method) => readsArgumentForms ? method.ArgumentForm.ToFlags() : FrameFlags.None;

    public RpcMarshaller<T> Fit<T>(RpcMethod method, RpcMarshaller<T> request) =>
        _counts is { } counts && counts.TryGetValue(method.FullName, out var count) ? request.ForServer(count) : request;

    /// <summary>Keeps what the answer to a probe shows.</summary>
    /// <param name="answer">Null if the server accepted the probe, as a handler of raw bytes can.</param>
    /// <exception cref="RpcFaultException">The probe didn't reach the method, so the call fails for the same reason.</exception>
    public void Learn(RpcMethod method, RpcFaultException? answer)
    {
        var count = answer switch
        {
            null or { Status: RpcStatusCode.Unimplemented } => Several,
            { Status: RpcStatusCode.InvalidArgument } => Parse(method, answer.Message),
            { Origin: FaultOrigin.Server, Status: RpcStatusCode.Internal or RpcStatusCode.Unknown } => Several,
            _ => throw new RpcFaultException(answer.Status, answer.Message, answer.Details, answer.InnerException)
            {
                MayHaveExecuted = false,
                Origin = answer.Origin,
                Trailers = answer.Trailers,
            },
        };
        LazyInitializer.EnsureInitialized(ref _counts, static () => new(StringComparer.Ordinal))[method.FullName] = count;
    }

    /// <summary>The texts are those of 0.1 and 0.2. Any other server gets all arguments.</summary>
    private static int Parse(RpcMethod method, string message) =>
        message.Split(" be read: ", 2) is [var subject, var cause] && subject.StartsWith($"The arguments of {method.FullName} can", StringComparison.Ordinal)
            ? cause switch
            {
                "The payload has 2 more bytes after its last value." or "2 bytes are left over after the payload's last value." => 0,
                _ when cause.StartsWith("The call has 0 arguments", StringComparison.Ordinal) => Several,
                _ => 1,
            }
            : Several;
}
