namespace RpcNet.Balancing;

/// <summary>What a finished call shows about its endpoint's health.</summary>
internal enum CallOutcome
{
    /// <summary>The endpoint works, even if the response is a status such as NotFound.</summary>
    Answered,

    /// <summary>
    /// The endpoint refused the call because the caller isn't authorized or the endpoint is full. If all endpoints refuse, the caller is at
    /// fault; if only this one does, the endpoint is.
    /// </summary>
    Refused,

    /// <summary>The endpoint answered with an error, or too late. It's at fault only if the others do better with the same method.</summary>
    Error,

    /// <summary>The endpoint failed, whatever the call was: it can't be reached, or its connection was lost.</summary>
    Failed,
}
