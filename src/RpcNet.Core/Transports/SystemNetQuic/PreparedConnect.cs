using System.Net.Quic;
using System.Reflection;
using System.Runtime.Versioning;

namespace RpcNet.Transports.SystemNetQuic;

/// <summary>
/// Connects like <see cref="QuicConnection.ConnectAsync"/>, but lets the caller set parameters that msquic only accepts before the start. It
/// uses private members, so call it only if <see cref="MsQuicSupport.ReachesConnections"/>.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal static class PreparedConnect
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Instance;

    private static readonly ConstructorInfo? s_create = typeof(QuicConnection).GetConstructor(Private, Type.EmptyTypes);
    private static readonly MethodInfo? s_connect = typeof(QuicConnection).GetMethod(
        "FinishConnectAsync", Private, [typeof(QuicClientConnectionOptions), typeof(CancellationToken)]);

    public static bool HasMembers => s_create is not null && s_connect?.ReturnType == typeof(ValueTask);

    public static async ValueTask<QuicConnection> ConnectAsync(
        QuicClientConnectionOptions options, Action<QuicConnection> prepare, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(options.HandshakeTimeout, TimeProvider.System);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var connection = (QuicConnection)s_create!.Invoke(BindingFlags.DoNotWrapExceptions, binder: null, [], culture: null);
        try
        {
            prepare(connection);
            await ((ValueTask)s_connect!.Invoke(connection, [options, either.Token])!).ConfigureAwait(false);
            return connection;
        }
        catch (Exception e)
        {
            await connection.DisposeAsync().ConfigureAwait(false);
            if (e is OperationCanceledException && !cancellationToken.IsCancellationRequested)
            {
                throw new QuicException(QuicError.ConnectionTimeout, null, $"The handshake took longer than {options.HandshakeTimeout}.");
            }

            throw;
        }
    }
}
