using System.Collections.ObjectModel;
using System.Runtime.CompilerServices;

namespace RpcNet;

/// <summary>A call ended with a status other than <see cref="RpcStatusCode.Ok"/>.</summary>
/// <remarks>
/// A handler throws it to return a status to the caller. An exception that the contract doesn't declare becomes <see cref="RpcStatusCode.Internal"/> without its
/// message, unless detailed errors are enabled. If the caller cancels the call itself, it gets an
/// <see cref="OperationCanceledException"/> instead.
/// </remarks>
public class RpcFaultException : Exception
{
    /// <summary>The key in <see cref="Exception.Data"/> by which RpcNet.Batching marks its exceptions.</summary>
    internal const string BatcherMark = "RpcNet.IsFromBatcher";

    /// <summary>Comes before the name of the server that a client adds to a message. A server in between may have passed it on.</summary>
    internal const string ServerHintStart = " (RpcNet server: ";

    private static readonly ConditionalWeakTable<Exception, RpcFaultException> Carriers = [];

    private RpcMetadata _trailers = new();
    private IReadOnlyDictionary<string, string[]>? _validationErrors;
    private bool _mayHaveExecuted = true;
    private bool _statesPublicMessage;

    /// <summary>Creates a fault.</summary>
    /// <param name="status">Any code except <see cref="RpcStatusCode.Ok"/>.</param>
    /// <param name="message">A message for people. It's sent to the caller.</param>
    /// <param name="details">Application-defined data, sent to the caller. By default at most 8 KiB together with the message.</param>
    /// <param name="innerException">The cause. It isn't sent to the caller.</param>
    public RpcFaultException(
        RpcStatusCode status,
        string message,
        ReadOnlyMemory<byte> details = default,
        Exception? innerException = null)
        : base(message, innerException)
    {
        if (status == RpcStatusCode.Ok)
        {
            throw new ArgumentOutOfRangeException(nameof(status), "A fault can't have the status Ok.");
        }

        Status = status;
        Details = details;
    }

    /// <summary>The status.</summary>
    public RpcStatusCode Status { get; private set; }

    /// <summary>Application-defined data; empty without any.</summary>
    public ReadOnlyMemory<byte> Details { get; private set; }

    /// <summary>
    /// Whether the handler might have started. False if it certainly didn't, for example because the connection or the call was refused. Then
    /// you can safely send the call again, even if it isn't idempotent.
    /// </summary>
    public bool MayHaveExecuted { get => _mayHaveExecuted; init => _mayHaveExecuted = value; }

    /// <summary>Metadata that the server sends with the status. A handler can add to it before it throws the exception.</summary>
    public RpcMetadata Trailers { get => _trailers; init => _trailers = value; }

    /// <summary>The messages for each invalid member by its path, such as "order.Lines[2].Quantity"; empty without any. They're sent to the caller.</summary>
    public IReadOnlyDictionary<string, string[]> ValidationErrors
    {
        get => _validationErrors ?? ReadOnlyDictionary<string, string[]>.Empty;
        init => _validationErrors = value;
    }

    /// <summary>The name of the declared error that the server sent, also if the caller doesn't declare it; null for other faults.</summary>
    public string? ErrorName => SerializedError?.Name;

    /// <summary>The declared error, which the generated client throws instead of this fault; null if the caller doesn't declare it or can't read it.</summary>
    public Exception? Error { get; internal set; }

    /// <summary>The public members of the declared error by name; empty without any. In a call with JSON, the values are JSON elements.</summary>
    public IReadOnlyDictionary<string, object?> ErrorData
    {
        get => field ?? ReadOnlyDictionary<string, object?>.Empty;
        internal set;
    }

    internal FaultOrigin Origin { get; set; }

    /// <summary>What this process may tell its own callers instead of <see cref="Exception.Message"/>; null for nothing.</summary>
    /// <remarks>
    /// What an application or a server has written for a caller may be passed on. What RpcNet's client writes names addresses,
    /// members, tags and targets, so it stays in this process unless the fault states a text here.
    /// </remarks>
    internal string? PublicMessage
    {
        get => _statesPublicMessage ? field : FindPublicMessage();
        init
        {
            field = value;
            _statesPublicMessage = true;
        }
    }

    /// <summary>Whether the part that made the fault has logged what <see cref="PublicMessage"/> leaves out.</summary>
    internal bool IsLogged { get; init; }

    /// <summary>Whether a batcher has made the fault. It's then about a part of a call, as the fault of a nested call is.</summary>
    internal bool IsFromBatcher => Data.Contains(BatcherMark);

    /// <summary>Null unless a running attempt has lost its server.</summary>
    internal ServerLoss? Loss { get; init; }

    /// <summary>Unless it's 0, the call hasn't failed. It can wait for one of the server's slots with this ticket.</summary>
    internal long SlotTicket { get; init; }

    /// <summary>What the server says about <see cref="SlotTicket"/>.</summary>
    internal long[]? SlotTerms { get; init; }

    internal SerializedError? SerializedError { get; set; }

    /// <summary>Returns the fault that a declared error arrived with, the exception itself if it's a fault, or else null.</summary>
    public static RpcFaultException? Of(Exception exception) => Carriers.TryGetValue(exception, out var fault) ? fault : exception as RpcFaultException;

    /// <summary>Returns a copy that describes a whole call instead of one attempt.</summary>
    internal RpcFaultException Restate(string message, bool mayHaveExecuted)
    {
        var copy = new RpcFaultException(Status, message, Details, InnerException ?? this)
        {
            MayHaveExecuted = mayHaveExecuted,
            Trailers = Trailers,
            ValidationErrors = ValidationErrors,
            ErrorData = ErrorData,
            Origin = Origin,
            PublicMessage = PublicMessage,
            SerializedError = SerializedError,
        };
        if (Error is not null)
        {
            copy.Carry(Error);
        }

        return copy;
    }

    /// <summary>Links this fault and the declared error that was read from it.</summary>
    internal void Carry(Exception error)
    {
        Error = error;
        Carriers.AddOrUpdate(error, this);
        if (error is RpcFaultException derived)
        {
            (derived.Status, derived.Details, derived._trailers, derived._mayHaveExecuted) = (Status, Details, Trailers, MayHaveExecuted);
            (derived.Origin, derived.SerializedError, derived.ErrorData, derived._validationErrors) = (Origin, SerializedError, ErrorData, ValidationErrors);
        }
    }

    private string? FindPublicMessage()
    {
        if (InnerException is { } cause && IsFromBatcher)
        {
            return Of(cause)?.PublicMessage;
        }

        // Such a refusal says why the server is leaving, or which services it has.
        var isAboutServer = !MayHaveExecuted && ErrorName is null && Status is RpcStatusCode.Unavailable or RpcStatusCode.Unimplemented;
        return Origin switch
        {
            FaultOrigin.Application or FaultOrigin.Backpressure => Message,
            FaultOrigin.Server when !isAboutServer => Message.Split(ServerHintStart, 2)[0],
            _ => null,
        };
    }
}
