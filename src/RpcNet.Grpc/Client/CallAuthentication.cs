using Grpc.Core;
using RpcNet.Client.Internal;
using RpcNet.Grpc.Calls;

namespace RpcNet.Grpc.Client;

/// <summary>Runs the call credentials of a channel and of one call.</summary>
internal sealed class CallAuthentication : CallCredentialsConfiguratorBase
{
    private readonly List<AsyncAuthInterceptor> _interceptors = [];
    private readonly string _serviceUrl;
    private readonly string _method;
    private readonly TimeProvider _time;

    public CallAuthentication(string serviceUrl, string method, CallCredentials? ofChannel, CallCredentials? ofCall, TimeProvider time)
    {
        (_serviceUrl, _method, _time) = (serviceUrl, method, time);
        ofChannel?.InternalPopulateConfiguration(this, state: null);
        ofCall?.InternalPopulateConfiguration(this, state: null);
    }

    public override void SetAsyncAuthInterceptorCredentials(object? state, AsyncAuthInterceptor interceptor) => _interceptors.Add(interceptor);

    public override void SetCompositeCredentials(object? state, IReadOnlyList<CallCredentials> credentials)
    {
        foreach (var part in credentials)
        {
            part.InternalPopulateConfiguration(this, state);
        }
    }

    /// <summary>Returns the options with the credentials' headers. The time that this takes counts against the deadline.</summary>
    /// <exception cref="RpcFaultException">DeadlineExceeded.</exception>
    public async Task<RpcCallOptions> ApplyAsync(RpcMethod method, RpcCallOptions options, CancellationToken cancellationToken)
    {
        var headers = options.Metadata.ToGrpc();
        var deadline = CallDeadline.After(options.Timeout, _time);
        using var limit = new DeadlineScope(method, deadline, cancellationToken);
        try
        {
            foreach (var interceptor in _interceptors)
            {
                await interceptor(new AuthInterceptorContext(_serviceUrl, _method, limit.Token), headers).WaitAsync(limit.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (limit.Token.IsCancellationRequested)
        {
            throw limit.Explain("its credentials were fetched");
        }

        return options with { Metadata = new RpcMetadata().AddAll(headers), Timeout = deadline.Remaining ?? options.Timeout };
    }
}
