using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Admin;

/// <summary>Tells the journal when a method runs out of room, and when that's over. It has no timer otherwise.</summary>
internal sealed class OverloadEvents : IDisposable
{
    /// <summary>Refusals that are closer together than this share their events.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(15);

    private readonly ServerMethod _method;
    private readonly Journal _journal;
    private readonly Lock _gate = new();
    private ITimer? _timer;
    private bool _wasOverloaded;
    private long _refusedAtStart;
    private long _refusedAtCheck;

    public OverloadEvents(ServerMethod method, Journal journal, TimeProvider time)
    {
        _method = method;
        _journal = journal;
        method.Load.Full += () => OnFull(time);
    }

    public void Dispose() => _timer?.Dispose();

    private void OnFull(TimeProvider time)
    {
        var isOverloaded = _method.Load.IsOverloaded;
        var waiting = _method.Load.Waiting;
        lock (_gate)
        {
            if (_timer is null || (isOverloaded && !_wasOverloaded))
            {
                _wasOverloaded = isOverloaded;
                _timer ??= time.CreateTimer(static events => ((OverloadEvents)events!).Check(), this, Quiet, Quiet);
                var text = $"{(isOverloaded ? "is overloaded with" : "has no room for more")} calls of {_method.Descriptor.FullName}";
                _journal.AddOwn(AdminEventKind.Overloaded, waiting > 0 ? $"{text} ({waiting} waiting)" : text);
            }
        }
    }

    private void Check()
    {
        var isOverloaded = _method.Load.IsOverloaded;
        lock (_gate)
        {
            var refused = _method.Load.Refused;
            if (_timer is not null && refused == _refusedAtCheck && !isOverloaded)
            {
                var calls = Wording.Count(refused - _refusedAtStart, "call");
                _journal.AddOwn(AdminEventKind.Relieved, $"has room for {_method.Descriptor.FullName} again, after it refused {calls}");
                _refusedAtStart = refused;
                _timer.Dispose();
                _timer = null;
            }

            _refusedAtCheck = refused;
        }
    }
}
