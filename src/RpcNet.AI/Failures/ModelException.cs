namespace RpcNet.AI.Failures;

/// <summary>What can help after a model has failed. Callers read the names in a trailer.</summary>
internal enum Remedy
{
    /// <summary>Nothing: the request is wrong, or the cause is unknown.</summary>
    None,

    /// <summary>Another worker, or this one later. The model hasn't worked on the request.</summary>
    Elsewhere,

    /// <summary>The same, but the model has worked on the request, which may even be the cause.</summary>
    Again,

    /// <summary>Only another worker: this one has, for example, a wrong key.</summary>
    OtherWorker,
}

/// <summary>A model has failed. <see cref="ModelRunner.Report"/> turns it into the caller's fault.</summary>
internal sealed class ModelException(RpcStatusCode status, Remedy remedy, string reason, Exception? cause = null) : Exception(reason, cause)
{
    public RpcStatusCode Status => status;

    public Remedy Remedy => remedy;

    /// <summary>Whether RpcNet has written the whole message. Any other text may have a secret, so only the log gets it.</summary>
    public bool HasOwnMessage { get; init; }

    /// <summary>What the model's server has answered, if it has.</summary>
    public HttpOutcome? Response { get; init; }

    /// <summary>Whether the request may be the cause. llama.cpp, for one, answers some bad requests with 500.</summary>
    public bool MayBeTheRequest => status is RpcStatusCode.InvalidArgument or RpcStatusCode.Internal || Response is { Status: 500 };
}
