using RpcNet.Lifetime;

namespace RpcNet.Client.Internal;

/// <summary>One call's part in <see cref="OpenCalls"/>. It does nothing outside of a cluster's members.</summary>
internal sealed class OpenCall
{
    private OpenCalls.Row? _row;
    private bool _isWaiting;

    public void Begin(OpenCalls.Row? row)
    {
        _row = row;
        row?.AddOpen(1);
    }

    public void SetWaiting(bool isWaiting)
    {
        // Both runs of a hedged call come here.
        var wasWaiting = Interlocked.Exchange(ref _isWaiting, isWaiting);
        if (wasWaiting != isWaiting)
        {
            _row?.AddWaiting(isWaiting ? 1 : -1);
        }
    }

    public void End()
    {
        _row?.AddOpen(-1);
        _row = null;
    }

    /// <summary>Ends the count of a response stream, even if its caller drops it without disposing it.</summary>
    internal sealed class StreamGuard(OpenCall call) : IDisposable
    {
        ~StreamGuard() => call.End();

        public void Dispose()
        {
            call.End();
            GC.SuppressFinalize(this);
        }
    }
}
