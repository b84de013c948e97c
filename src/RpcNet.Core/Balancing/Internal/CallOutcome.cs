namespace RpcNet.Balancing;

/// <summary>What a finished call shows about its endpoint's health.</summary>
internal enum CallOutcome
{
    /// <summary>The endpoint works, even if the response is a status such as NotFound.</summary>
    Answered,

    /// <summary>The endpoint had no room, and didn't run the call. Ejecting it would waste the room that it has.</summary>
    Busy,

    /// <summary>The endpoint refused the caller or the request. It's at fault only if the others accept them.</summary>
    Refused,

    /// <summary>The endpoint answered with an error, or too late. It's at fault only if the others do better with the same method.</summary>
    Error,

    /// <summary>The endpoint failed, whatever the call was: it can't be reached, or its connection was lost.</summary>
    Failed,
}
