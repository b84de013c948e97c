namespace RpcNet;

/// <summary>
/// Keeps reads of a web request's body from outliving the request. A call can end while it still waits for input, and the web server then
/// gives the body's pipe to another request.
/// </summary>
internal sealed class OutsideReads
{
    private readonly Lock _gate = new();
    private Task _reading = Task.CompletedTask;
    private bool _isEnded;

    /// <summary>Starts a read. Only one may run at a time.</summary>
    /// <exception cref="InvalidOperationException">The call has ended.</exception>
    public Task<bool> StartAsync(Func<Task<bool>> read)
    {
        lock (_gate)
        {
            var reading = _isEnded ? throw new InvalidOperationException("The call has ended, so its input can't be read any more.") : read();
            _reading = reading;
            return reading;
        }
    }

    /// <summary>Refuses further reads. If one is running, interrupts it and waits for it.</summary>
    public async ValueTask EndAsync<TState>(Action<TState> interrupt, TState state)
    {
        lock (_gate)
        {
            _isEnded = true;
        }

        if (!_reading.IsCompleted)
        {
            interrupt(state);
            await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
