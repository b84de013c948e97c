using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Authentication;
using RpcNet.AspNetCore.Access;
using RpcNet.Framing;
using RpcNet.Memory;
using RpcNet.Server;
using RpcNet.Server.Internal;

namespace RpcNet.AspNetCore.Services;

/// <summary>An HTTP request as a call to a service of this process. Its caller is the user that ASP.NET Core has authenticated.</summary>
internal sealed class LocalHttpCall(HttpExchange exchange, ServerMethod method, RpcMetadata metadata) : LocalCall(method, metadata, exchange.Aborted)
{
    public override IPEndPoint RemoteEndPoint => field ??= new(exchange.Http.Connection.RemoteIpAddress ?? IPAddress.None, exchange.Http.Connection.RemotePort);

    public override CallMemory Memory => exchange.Memory.Call;

    public override bool HasUser => exchange.Http.User.Identities.Any(static i => i.IsAuthenticated);

    public override IRpcServiceScope BorrowScope() => new RequestScope(exchange.Http.RequestServices);

    public override async ValueTask<CallerIdentity?> AuthenticateAsync(IReadOnlyList<string> schemes)
    {
        var http = exchange.Http;
        exchange.Schemes = schemes;
        if (await NamedSchemes.AuthenticateAsync(http, schemes).ConfigureAwait(false) is { } named)
        {
            // The services of the request's scope must see the user that the rule admits.
            http.User = named.User;
            return named;
        }

        var ticket = http.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Ticket;
        string[] used = ticket is null ? [] : [ticket.AuthenticationScheme];
        return HasUser ? new CallerIdentity(http.User, used, ticket?.Properties.ExpiresUtc) : null;
    }

    public override void OnRestricted() => exchange.Response.KeepOutOfCache();

    public override TRequest ReadRequest<TRequest>(RpcMarshaller<TRequest> marshaller) => exchange.Request.GetArguments<TRequest>();

    public override IAsyncEnumerable<T> ReadItems<T>(RpcMarshaller<T> marshaller) => UntilExpired(ReadUntilCancelled<T>());

    public override async Task WriteItemsAsync<T>(ServerCallContext context, IAsyncEnumerable<T> items, RpcMarshaller<T> marshaller)
    {
        exchange.Response.OnBeginning = () =>
        {
            HasSentItem = true;
            exchange.Response.AddHeaders(context.ResponseMetadataOrNull);
        };
        await exchange.Response.WriteItemsAsync(UntilExpired(items), marshaller, CancellationToken).ConfigureAwait(false);
    }

    public override void SerializeResponse()
    {
        var payload = Scratch.Rent();
        try
        {
            var (length, _) = Context!.WriteResponse(Serializer, payload, PayloadCompression.None, exchange.Limits.MaxResultBytes);
            exchange.Limits.CheckResult(length);
            if (payload.Count > OutsideMemory.SmallBytes)
            {
                Context.DropMessages();
            }

            exchange.Response.SetResult(payload.WrittenMemory);
        }
        finally
        {
            Scratch.Return(payload);
        }
    }

    public override void End()
    {
        exchange.Response.AddHeaders(Context?.ResponseMetadataOrNull);
        exchange.Response.AddHeaders(Context?.TrailersOrNull);
        base.End();
    }

    protected override ValueTask ReceiveBodyAsync()
    {
        InputInfo = exchange.Request.UploadInfo;
        Range = exchange.Download?.Range;
        return exchange.Request.ReceiveAsync(isForwarded: false, CancellationToken);
    }

    /// <summary>A handler that waits for more of its Stream ends with its call, even if it passes no token.</summary>
    private async IAsyncEnumerable<T> ReadUntilCancelled<T>([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(CancellationToken, cancellationToken);
        await foreach (var item in exchange.Request.ReadItems<T>().WithCancellation(either.Token).ConfigureAwait(false))
        {
            yield return item;
        }
    }

    /// <summary>The web server disposes it, after its middleware has used it too.</summary>
    private sealed class RequestScope(IServiceProvider services) : IRpcServiceScope
    {
        public IServiceProvider Services => services;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
