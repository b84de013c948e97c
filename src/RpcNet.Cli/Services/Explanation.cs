using System.Runtime.CompilerServices;
using System.Text.Json;
using RpcNet.Balancing;
using RpcNet.Cli.Commands;
using RpcNet.Client;

namespace RpcNet.Cli.Services;

/// <summary>What happened in a call: the steps with their durations, and the decisions of the channel.</summary>
internal sealed class Explanation(TimeProvider time)
{
    private readonly List<(string Name, TimeSpan Duration)> _steps = [];
    private readonly List<(RoutingDecision Decision, string Others)> _decisions = [];
    private long _stepStarted = time.GetTimestamp();

    /// <summary>Adds a step that was measured elsewhere; the next one begins.</summary>
    public void Add(string name, TimeSpan duration)
    {
        _steps.Add((name, duration));
        _stepStarted = time.GetTimestamp();
    }

    /// <summary>Ends a step; the next one begins.</summary>
    public void EndStep(string name, bool isOptional = false)
    {
        var now = time.GetTimestamp();
        if (!isOptional)
        {
            _steps.Add((name, time.GetElapsedTime(_stepStarted, now)));
        }

        _stepStarted = now;
    }

    /// <summary>Notes the decisions from now on.</summary>
    /// <remarks>Makes a call first, since otherwise most of the next one's time would be this process compiling its code.</remarks>
    public async Task FollowAsync(RpcChannel channel, CancellationToken cancellationToken)
    {
        byte[] emptyText = [0xa0];
        await channel.CallAsync(BuiltInServices.DescribeMethods, (ReadOnlyMemory<byte>)emptyText, idempotent: true, cancellationToken: cancellationToken).ConfigureAwait(false);
        EndStep("", isOptional: true);
        channel.DecisionMade += decision =>
        {
            var others = channel.Endpoints.Where(e => e != decision.Endpoint).Take(10).Select(static e => $"{e.Name}: {DescribeState(e)}");
            lock (_decisions)
            {
                _decisions.Add((decision, string.Join(", ", others)));
            }
        };
    }

    /// <summary>Returns an invoker that measures its calls, without the conversion and the output of what they return.</summary>
    public RpcInvoker Measure(RpcChannel channel) => new MeasuringInvoker(channel, this);

    public void Write(TextWriter errors, RpcChannel channel, bool isJson)
    {
        lock (_decisions)
        {
            if (isJson)
            {
                errors.WriteJson(JsonOutput.Format(json => Write(json, channel)));
                return;
            }

            foreach (var (decision, others) in _decisions)
            {
                errors.WriteLine(Describe(decision, others, channel));
            }

            if (_decisions.Count == 0)
            {
                errors.WriteLine($"server    {channel.Target}, the only one of this target");
            }

            foreach (var (name, duration) in _steps)
            {
                errors.WriteLine(FormattableString.Invariant($"{duration.TotalMilliseconds,8:0.0} ms  {name}"));
            }
        }
    }

    private static string Describe(RoutingDecision decision, string others, RpcChannel channel)
    {
        var server = decision.Endpoint is { HasAddress: true } endpoint ? $"{endpoint.Name} at {endpoint.Address}" : channel.Target.Name;
        return decision.Kind != RoutingDecisionKind.Selected
            ? $"{decision.Kind.ToString().ToLowerInvariant(),-8}  {server}: {decision.Reason}"
            : others.Length == 0
                ? $"server    {server}, the only one of {channel.Target}"
                : $"server    {server}, because none has fewer calls in progress ({others})";
    }

    private static string DescribeState(RpcEndpoint endpoint) =>
        endpoint.State == RpcEndpointState.Ready ? FormattableString.Invariant($"{endpoint.InFlight} in progress") : endpoint.State.ToString().ToLowerInvariant();

    private void Write(Utf8JsonWriter json, RpcChannel channel)
    {
        json.WriteStartObject();
        json.WriteString("target", channel.Target.Name);
        json.WriteStartArray("decisions");
        foreach (var (decision, _) in _decisions)
        {
            json.WriteStartObject();
            json.WriteString("kind", decision.Kind.ToString());
            json.WriteString("server", decision.Endpoint?.Name);
            json.WriteString("address", decision.Endpoint?.Address.ToString());
            json.WriteString("reason", decision.Reason);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("steps");
        foreach (var (name, duration) in _steps)
        {
            json.WriteStartObject();
            json.WriteString("name", name);
            json.WriteNumber("milliseconds", Math.Round(duration.TotalMilliseconds, 3));
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteEndObject();
    }

    private sealed class MeasuringInvoker(RpcInvoker inner, Explanation explanation) : RpcInvoker
    {
        public override async ValueTask<TResponse> InvokeUnaryAsync<TRequest, TResponse>(
            RpcUnaryMethod<TRequest, TResponse> method, TRequest request, RpcCallOptions? options, CancellationToken cancellationToken)
        {
            explanation.EndStep("", isOptional: true);
            try
            {
                return await inner.InvokeUnaryAsync(method, request, options, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                explanation.EndStep("call");
            }
        }

        public override async ValueTask<TOutput> InvokeClientStreamingAsync<TRequest, TInput, TOutput>(
            RpcStreamingMethod<TRequest, TInput, TOutput> method, TRequest request, IAsyncEnumerable<TInput> input, RpcCallOptions? options, CancellationToken cancellationToken)
        {
            explanation.EndStep("", isOptional: true);
            try
            {
                return await inner.InvokeClientStreamingAsync(method, request, input, options, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                explanation.EndStep("call");
            }
        }

        public override async IAsyncEnumerable<TOutput> InvokeStreaming<TRequest, TInput, TOutput>(
            RpcStreamingMethod<TRequest, TInput, TOutput> method,
            TRequest request,
            IAsyncEnumerable<TInput>? input,
            RpcCallOptions? options,
            [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            explanation.EndStep("", isOptional: true);
            var count = 0;
            try
            {
                await foreach (var item in inner.InvokeStreaming(method, request, input, options, cancellationToken).ConfigureAwait(false))
                {
                    if (count++ == 0)
                    {
                        explanation.EndStep("call, until the first message");
                    }

                    yield return item;
                }
            }
            finally
            {
                explanation.EndStep(FormattableString.Invariant($"until the end, {count} messages"));
            }
        }
    }
}
