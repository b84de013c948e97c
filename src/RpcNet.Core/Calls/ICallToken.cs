namespace RpcNet;

/// <summary>The source of one call's bearer token. All members may be called concurrently.</summary>
internal interface ICallToken
{
    /// <summary>Called when a server answers Unauthenticated. If a filter then calls <c>next</c> again, that gets a renewal.</summary>
    void OnRejected();

    /// <summary>Asks for the token now, unless that has happened. Once the caller goes on, a token could name someone else.</summary>
    void Start(CancellationToken cancellationToken);

    /// <summary>Returns the value of the metadata "authorization" with which the call began.</summary>
    ValueTask<string> GetAsync(CancellationToken cancellationToken);

    /// <summary>Returns a new value; null once the caller's scope or request has ended.</summary>
    ValueTask<string?> RenewAsync(CancellationToken cancellationToken);

    /// <summary>Returns a new value, even without the caller. The server must check that it names the same user.</summary>
    ValueTask<string> GetUncheckedAsync(CancellationToken cancellationToken);
}
