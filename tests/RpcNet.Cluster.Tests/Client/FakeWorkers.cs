using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RpcNet.Balancing;
using RpcNet.Client;
using RpcNet.Client.Internal;
using RpcNet.Cluster.Tests.Registry;
using RpcNet.Testing.InMemory;
using RpcNet.Transports;

namespace RpcNet.Cluster.Tests.Client;

/// <summary>A registry, a pool and a client over workers that are delegates: no transport, no threads of their own.</summary>
internal sealed class FakeWorkers : IAsyncDisposable
{
    public static readonly RpcUnaryMethod<int, string> Read = new(
        "tests.Fake", "Read", RpcMarshaller.Value<int>(), RpcMarshaller.Value<string>(), idempotent: true);

    public static readonly RpcUnaryMethod<int, string> Write = new(
        "tests.Fake", "Write", RpcMarshaller.Value<int>(), RpcMarshaller.Value<string>());

    public static readonly RpcStreamingMethod<int, int, string> Stream = new(
        "tests.Fake", "Stream", RpcMethodKind.Bidirectional, RpcMarshaller.Value<int>(), RpcMarshaller.Value<int>(), RpcMarshaller.Value<string>(), idempotent: true);

    /// <summary>The request is how many items are left.</summary>
    public static readonly RpcStreamingMethod<int, RpcEmpty, string> Resumable = new(
        "tests.Fake", "Resumable", RpcMethodKind.ServerStreaming, RpcMarshaller.Value<int>(), RpcMarshaller.Empty, RpcMarshaller.Value<string>(), idempotent: true)
    {
        Resume = static (left, _) => left - 1,
    };

    public static readonly RpcStreamingMethod<int, int, string> Upload = new(
        "tests.Fake", "Upload", RpcMethodKind.ClientStreaming, RpcMarshaller.Value<int>(), RpcMarshaller.Value<int>(), RpcMarshaller.Value<string>(), idempotent: true);

    private readonly SubchannelPool _pool;

    private FakeWorkers(TimeProvider time, RpcBalancingOptions options, RpcRetryOptions client, ILoggerFactory? loggers)
    {
        Time = time;
        _pool = new SubchannelPool((endpoint, _) => new FakeSubchannel(this, endpoint.Address), time, NullLogger.Instance)
        {
            Options = new() { Tls = new() { ValidateServer = static _ => null } },
        };
        Registry = new WorkerRegistry(Membership, _pool, options, loggers, time, seed: 1);
        ClientOptions = client;
    }

    /// <summary>Answers a call: worker's name, method, request, token.</summary>
    public delegate ValueTask<string> Handler(string worker, RpcMethod method, int request, CancellationToken cancellationToken);

    public TimeProvider Time { get; }

    public FakeMembership Membership { get; } = new();

    public WorkerRegistry Registry { get; }

    public RpcRetryOptions ClientOptions { get; }

    public RpcChannel Client { get; private set; } = null!;

    /// <summary>The workers' names in the order in which calls reached them.</summary>
    public ConcurrentQueue<string> Calls { get; } = new();

    public TimeSpan? LastTimeout { get; private set; }

    public Handler Answer { get; set; } = static (worker, _, _, _) => new(worker);

    public static async Task<FakeWorkers> StartAsync(
        int count,
        Handler? answer = null,
        Action<RpcBalancingOptions>? registry = null,
        Action<RpcRetryOptions>? client = null,
        TimeProvider? time = null,
        ILoggerFactory? loggers = null)
    {
        var (registryOptions, clientOptions) = (new RpcBalancingOptions { Strategy = LoadBalancingStrategy.RoundRobin }, new RpcRetryOptions());
        registry?.Invoke(registryOptions);
        client?.Invoke(clientOptions);
        var workers = new FakeWorkers(time ?? TimeProvider.System, registryOptions, clientOptions, loggers);
        workers.Answer = answer ?? workers.Answer;
        workers.Membership.JoinMany(count);
        await workers.Registry.StartAsync(TestContext.Current.CancellationToken);
        workers.Client = workers.CreateChannel(loggers);
        return workers;
    }

    public static RpcFaultException Lost(bool mayHaveExecuted) =>
        mayHaveExecuted ? Framing.Faults.Unavailable("the connection was lost", mayHaveExecuted) : Framing.Faults.Unreachable("the connection was lost");

    /// <summary>What a handler answers when something that it needs is down.</summary>
    public static RpcFaultException Unavailable() => new(RpcStatusCode.Unavailable, "the database is down");

    public ValueTask<string> ReadAsync(int request = 0, RpcCallOptions? options = null, CancellationToken? token = null) =>
        Client.InvokeUnaryAsync(Read, request, options, token ?? TestContext.Current.CancellationToken);

    public ValueTask<string> WriteAsync(int request = 0, RpcCallOptions? options = null, CancellationToken? token = null) =>
        Client.InvokeUnaryAsync(Write, request, options, token ?? TestContext.Current.CancellationToken);

    /// <summary>A channel to the workers.</summary>
    public RpcChannel CreateChannel(ILoggerFactory? loggers = null) => new(
        new InMemoryNetwork().CreateTransport("caller"),
        new RpcChannelOptions { Target = Registry.Target(), Tls = new TlsClientOptions { ValidateServer = static _ => null }, Retries = ClientOptions },
        loggers);

    public void AssertNothingInFlight() => Assert.All(Registry.Workers, static w => Assert.Equal(0, w.InFlight));

    public async ValueTask DisposeAsync()
    {
        await Registry.DisposeAsync();
        await _pool.DisposeAsync();
    }

    private sealed class FakeSubchannel(FakeWorkers owner, IPEndPoint address) : StubSubchannel
    {
        private readonly string _name = $"w{address.Port - 10_000:0000}";

        public override async ValueTask<AttemptResult<TResponse>> InvokeUnaryAsync<TRequest, TResponse>(
            RpcUnaryMethod<TRequest, TResponse> method, TRequest request, CallSetup setup, TimeSpan? timeout, CancellationToken cancellationToken)
        {
            owner.Calls.Enqueue(_name);
            owner.LastTimeout = timeout;
            var rest = timeout < TimeSpan.Zero ? TimeSpan.Zero : timeout;
            using var expiry = new CancellationTokenSource(rest ?? Timeout.InfiniteTimeSpan, owner.Time);
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, expiry.Token);
            try
            {
                return new((TResponse)(object)await owner.Answer(_name, method, (int)(object)request!, deadline.Token));
            }
            catch (OperationCanceledException) when (deadline.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
                throw new RpcFaultException(RpcStatusCode.DeadlineExceeded, "too late");
            }
        }

        public override async ValueTask<AttemptResult<TOutput>> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
            RpcStreamingMethod<TRequest, TInput, TOutput> method,
            TRequest request,
            IAsyncEnumerable<TInput> input,
            CallSetup setup,
            CancellationToken cancellationToken)
        {
            owner.Calls.Enqueue(_name);
            if (_name == "w0000" && (int)(object)request! == 0)
            {
                throw Lost(mayHaveExecuted: false);
            }

            await foreach (var item in input.WithCancellation(cancellationToken))
            {
                await owner.Answer(_name, method, (int)(object)item!, cancellationToken);
            }

            return new((TOutput)(object)_name);
        }

        public override IAsyncEnumerable<AttemptResult<TOutput>> InvokeStreaming<TRequest, TInput, TOutput>(
            RpcStreamingMethod<TRequest, TInput, TOutput> method,
            TRequest request,
            IAsyncEnumerable<TInput>? input,
            CallSetup setup,
            CancellationToken cancellationToken) =>
            method.ServiceName == "rpcnet.Load"
                ? throw new RpcFaultException(RpcStatusCode.Unimplemented, "no load") { MayHaveExecuted = false }
                : StreamAsync<TOutput>(method, (int)(object)request!, cancellationToken);

        private async IAsyncEnumerable<AttemptResult<TOutput>> StreamAsync<TOutput>(
            RpcMethod method, int count, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            owner.Calls.Enqueue(_name);
            for (var i = 0; i < count; i++)
            {
                yield return new((TOutput)(object)await owner.Answer(_name, method, i, cancellationToken));
            }
        }
    }
}
