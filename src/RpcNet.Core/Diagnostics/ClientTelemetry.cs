using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using RpcNet.Lifetime;

namespace RpcNet.Diagnostics;

/// <summary>Measures the calls to one target. Each call has one span and one duration, which cover all of its attempts.</summary>
/// <param name="target">The target's name.</param>
/// <param name="address">The target's address; null if a resolver finds its servers.</param>
/// <param name="host">The host that the calls belong to, if any.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Where failures of listeners go.</param>
internal sealed class ClientTelemetry(string target, EndPoint? address, LocalHost? host, TimeProvider time, ILogger logger)
{
    private readonly RpcPeer _server = address is null ? new RpcPeer(target, Port: null) : RpcPeer.From(address);
    private OpenCalls.Row? _lastRow;

    /// <summary>Returns null if the method's calls aren't counted.</summary>
    public OpenCalls.Row? FindOpenCalls(RpcMethod method)
    {
        // The timestamps of a channel with its own clock would mean nothing to the host.
        if (host?.OpenCalls is not { } calls || calls.Time != time)
        {
            return null;
        }

        if (_lastRow is { } last && last.Method == method.FullName)
        {
            return last;
        }

        var row = BuiltInServices.Contains(method) ? null : calls.GetRow(target, method.FullName);
        _lastRow = row;
        return row;
    }

    /// <summary>Measures a call that has one response. The task isn't pooled, because callers get it, and a second await would end the process.</summary>
    public async ValueTask<T> MeasureAsync<TState, T>(RpcMethod method, TState state, Func<TState, ClientSpan?, ValueTask<T>> call)
    {
        var started = time.GetTimestamp();
        var span = Start(method);
        Exception? error = null;
        try
        {
            return await call(state, span).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            error = e;
            throw;
        }
        finally
        {
            End(span, method, time.GetElapsedTime(started), error);
        }
    }

    /// <summary>Measures a call whose response is a stream, from its first read to its end.</summary>
    public async IAsyncEnumerable<T> MeasureStreamAsync<TState, T>(
        RpcMethod method, TState state, Func<TState, ClientSpan?, IAsyncEnumerable<T>> call, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        var started = time.GetTimestamp();
        var span = Start(method);
        Exception? error = null;
        try
        {
            var items = call(state, span).GetAsyncEnumerator(cancellationToken);
            await using (items.ConfigureAwait(false))
            {
                while (true)
                {
                    try
                    {
                        // Each step of an iterator starts in its consumer's context, and restores it at the end.
                        Activity.Current = span?.Activity ?? Activity.Current;
                        if (!await items.MoveNextAsync().ConfigureAwait(false))
                        {
                            yield break;
                        }
                    }
                    catch (Exception e)
                    {
                        error = e;
                        throw;
                    }

                    yield return items.Current;
                }
            }
        }
        finally
        {
            End(span, method, time.GetElapsedTime(started), error);
        }
    }

    /// <summary>Returns null for RpcNet's own calls.</summary>
    public CallWait? StartWait(RpcMethod method) =>
        BuiltInServices.Contains(method) ? null : new CallWait(method, isAtClient: true, time, logger);

    /// <summary>Starts a span, whose activity becomes the current one. Returns null if nothing listens any more.</summary>
    public ClientSpan? Start(RpcMethod method) => RpcTelemetry.IsClientEnabled
        ? new ClientSpan(RpcTelemetry.StartClient(method, _server, logger)) { Server = address as IPEndPoint }
        : null;

    public void End(ClientSpan? span, RpcMethod method, TimeSpan duration, Exception? error)
    {
        if (span is not null)
        {
            span.End(address is null ? target : null);
            RpcTelemetry.EndClient(span.Activity, method, _server, duration, error, logger);
        }
    }
}
