using RpcNet.Diagnostics;
using RpcNet.OpenTelemetry;

namespace OpenTelemetry.Trace;

/// <summary>Adds RpcNet's traces to OpenTelemetry.</summary>
public static class RpcNetTracerProviderBuilderExtensions
{
    /// <summary>Collects a span for each call at the client and at the server. The server's span is a child of the client's.</summary>
    /// <remarks>From now on, the calls of this process also carry <see cref="Baggage.Current"/> to their handlers.</remarks>
    /// <param name="builder">The builder of the tracer provider.</param>
    /// <returns>The builder.</returns>
    public static TracerProviderBuilder AddRpcNetInstrumentation(this TracerProviderBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        CallBaggage.Store ??= new BaggageStore();
        return builder.AddSource(RpcNetInstrumentation.ActivitySource);
    }
}
