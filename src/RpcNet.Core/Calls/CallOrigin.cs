using System.Collections.Concurrent;

namespace RpcNet;

/// <summary>
/// The scope or request in which a call with filters began. A call can outlive it, and filters would then find another user
/// or none. Its members are asked in the call's flow.
/// </summary>
internal sealed class CallOrigin
{
    private readonly ICallerScope? _scope;
    private readonly object? _request;
    private readonly ICallerSources _sources;

    private CallOrigin(ICallerScope? scope, object? request, ICallerSources sources)
    {
        _scope = scope;
        _request = request;
        _sources = sources;
    }

    public bool HasScope => _scope is not null;

    public bool HasScopeEnded => _scope is { Services: null };

    public bool HasRequestEnded => _request is not null && _sources.FindRequest() != _request;

    public bool HasEnded => HasScopeEnded || HasRequestEnded;

    public bool HaveFiltersStarted { get; set; }

    /// <summary>What each filter, by its position, has last done while it could find the caller.</summary>
    public ConcurrentDictionary<int, KeptTurn> Turns { get; } = new(concurrencyLevel: 1, capacity: 3);

    /// <summary>The last attempt whose filters have had both the arguments and the caller.</summary>
    public KeptAttempt? LastSent { get; set; }

    /// <summary>The last value of AddBearerToken.</summary>
    public string? Token { get; set; }

    /// <summary>Returns null for a call outside of any scope and request.</summary>
    public static CallOrigin? Find(ICallerScope? scope, ICallerSources sources)
    {
        var openScope = scope?.Services is null ? null : scope;
        var request = sources.FindRequest();
        return openScope is null && request is null ? null : new CallOrigin(openScope, request, sources);
    }

    /// <summary>Returns the error for a service that would no longer know the call's user.</summary>
    public static ObjectDisposedException CreateRefusal(Type service) => new(
        service.Name,
        "The call has outlived its scope or request, so this service no longer knows the call's user. "
        + "Await the call, or get the service before a filter or the token delegate awaits anything.");

    /// <summary>Returns the metadata of the filters that have had the arguments, so that it may depend on them.</summary>
    public KeyValuePair<string, RpcMetadataValue>[] ListEntriesOfArguments() =>
        [.. from turn in Turns where turn.Value.UsedArguments orderby turn.Key from entry in turn.Value.Added select entry];

    /// <inheritdoc cref="ICallerSources.Watch"/>
    public IServiceProvider Watch(IServiceProvider services, Action<Type, CallerSource> onNeeded) => _sources.Watch(services, onNeeded);
}

/// <summary>The metadata that a client's filter has added, and whether the filter has had the arguments.</summary>
internal sealed record KeptTurn(KeyValuePair<string, RpcMetadataValue>[] Added, bool UsedArguments);

/// <summary>What an attempt has sent.</summary>
/// <param name="ChangedArguments">Their snapshot; null if the filters haven't changed them.</param>
/// <param name="Entries">See <see cref="CallOrigin.ListEntriesOfArguments"/>.</param>
internal sealed record KeptAttempt(object? ChangedArguments, RpcMetadata Metadata, KeyValuePair<string, RpcMetadataValue>[] Entries);
