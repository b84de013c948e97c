using System.Net;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using RpcNet.Lifetime;
using RpcNet.Server.Internal;
using RpcNet.Transports;
using RpcNet.Transports.Tcp;

namespace RpcNet.AspNetCore.WebSockets;

/// <summary>Turns requests into carriers. Of a request, only its addresses go further.</summary>
internal sealed class WebSocketRoute(Func<Carrier, Task> serve, LocalHost host, TimeSpan maxAge, TimeProvider time)
{
    private readonly ConnectionAge _age = new(maxAge, time);

    public async Task HandleAsync(HttpContext context)
    {
        if (FindRefusal(context) is var (status, reason))
        {
            await Results.Text(reason, statusCode: status).ExecuteAsync(context).ConfigureAwait(false);
            return;
        }

        var local = new IPEndPoint(context.Connection.LocalIpAddress ?? IPAddress.Any, context.Connection.LocalPort);
        var remote = new IPEndPoint(context.Connection.RemoteIpAddress ?? IPAddress.None, context.Connection.RemotePort);
        var socket = await context.WebSockets.AcceptWebSocketAsync(WebSocketCarrier.SubProtocol).ConfigureAwait(false);

        var outdated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var timer = time.CreateTimer(_ => outdated.TrySetResult(), null, _age.Draw(), Timeout.InfiniteTimeSpan);
        using var carrier = new WebSocketCarrier(new WebSocketBytes(socket, context.Abort), local, remote)
        {
            Outdated = outdated.Task,
            SocketBelow = context.Features.Get<IConnectionSocketFeature>()?.Socket,
        };
        await serve(carrier).ConfigureAwait(false);
    }

    private (int Status, string Reason)? FindRefusal(HttpContext context)
    {
        var sockets = context.WebSockets;
        var isRpcNet = sockets.IsWebSocketRequest && sockets.WebSocketRequestedProtocols.Contains(WebSocketCarrier.SubProtocol);

        // Browsers always send Origin. Any page could otherwise call a server on its visitor's machine or network.
        return context.Request.Headers.Origin.Count > 0 ? (StatusCodes.Status403Forbidden, "Web pages can't use this route.")
            : !isRpcNet ? (StatusCodes.Status400BadRequest, "This route takes only the WebSockets of RpcNet clients.")
            : host.IsStopping ? (StatusCodes.Status503ServiceUnavailable, "The application is stopping.")
            : null;
    }
}
