using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace RpcNet.AI.Failures;

/// <summary>When a call ends early, although the model's client would try the same server again.</summary>
[Flags]
internal enum Interrupt
{
    Never = 0,

    /// <summary>The server asks for a pause. Another one may be free.</summary>
    AtPause = 1,

    /// <summary>The client has stopped waiting for a response. The next one would take as long.</summary>
    AtTimeout = 2,
}

/// <summary>Sees the HTTP responses of one call to a model. The exceptions of most clients don't have the headers.</summary>
/// <param name="interrupts">When the watch ends the call.</param>
/// <param name="time">The clock.</param>
/// <param name="cancellationToken">Stops the call.</param>
internal sealed class HttpWatch(Interrupt interrupts, TimeProvider time, CancellationToken cancellationToken) : IDisposable
{
    /// <summary>Unlike the newer event, listening to this one adds no trace headers to the requests of the process.</summary>
    private const string ResponseEvent = "System.Net.Http.Response";

    private static readonly TimeSpan ShortPause = TimeSpan.FromSeconds(1);
    private static readonly AsyncLocal<HttpWatch?> Current = new();
    private static readonly Lazy<IDisposable> Subscription = new(static () => DiagnosticListener.AllListeners.Subscribe(new Observer()));

    private readonly CancellationTokenSource _source = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

    /// <summary>The token for the model.</summary>
    public CancellationToken Token => _source.Token;

    /// <summary>The last response, or null if the last request got none.</summary>
    public HttpOutcome? Last { get; private set; }

    /// <summary>Whether the watch has ended the call.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>Watches the requests that the calling method starts, until it returns or yields.</summary>
    public void Enter()
    {
        _ = Subscription.Value;
        Current.Value = this;
    }

    public void Dispose() => _source.Dispose();

    private void OnResponse(HttpResponseMessage? response, bool isCancelled)
    {
        if (HasEnded)
        {
            return;
        }

        Last = response is null ? null : HttpOutcome.Of(response, time);
        if ((interrupts.HasFlag(Interrupt.AtPause) && Last is { Status: 429 or >= 500 } && Last.RetryAfter >= ShortPause)
            || (interrupts.HasFlag(Interrupt.AtTimeout) && isCancelled))
        {
            HasEnded = true;
            try
            {
                _source.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The request has outlived its call.
            }
        }
    }

    private sealed class Observer : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "HttpHandlerDiagnosticListener")
            {
                value.Subscribe(this, static name => name == ResponseEvent && Current.Value is not null);
            }
        }

        [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "System.Net.Http keeps the properties of its events.")]
        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value is { Key: ResponseEvent, Value: { } data })
            {
                Current.Value?.OnResponse(
                    data.GetType().GetProperty("Response")?.GetValue(data) as HttpResponseMessage,
                    data.GetType().GetProperty("RequestTaskStatus")?.GetValue(data) is TaskStatus.Canceled);
            }
        }

        public void OnCompleted()
        {
        }

        public void OnError(Exception error)
        {
        }
    }
}
