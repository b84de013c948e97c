namespace RpcNet;

/// <summary>The source of one call's bearer token. All members may be called concurrently.</summary>
internal interface ICallToken
{
    /// <summary>
    /// Returns the value of the metadata "authorization". Once the caller's scope or request has ended, a new token could name
    /// someone else, so it returns the earlier one.
    /// </summary>
    ValueTask<string> GetAsync(CancellationToken cancellationToken);

    /// <summary>Returns a new value, even without the caller. The server must check that it names the same user.</summary>
    ValueTask<string> GetUncheckedAsync(CancellationToken cancellationToken);
}
