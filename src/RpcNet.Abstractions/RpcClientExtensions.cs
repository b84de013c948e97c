using System.Security.Claims;

namespace RpcNet;

/// <summary>Sets call options for clients. Options add up.</summary>
/// <remarks>
/// A mock ignores them. They can't pass through a decorator, so it must implement <see cref="IRpcClient{TService}"/>, or these methods
/// throw. An object counts as a decorator if its fields lead to a client or to an <see cref="IServiceProvider"/>, and always with Native AOT.
/// </remarks>
public static class RpcClientExtensions
{
    /// <summary>Returns the same client with further call options.</summary>
    /// <remarks>
    /// A value that <paramref name="options"/> sets replaces the earlier one, and so does each key of its metadata. Other values stay.
    /// Callbacks run after the earlier ones.
    /// </remarks>
    /// <exception cref="ArgumentNullException">The client is null.</exception>
    /// <exception cref="ArgumentException">The options can't reach the client's calls. See <see cref="RpcClientExtensions"/>.</exception>
    public static TService WithCallOptions<TService>(this TService client, RpcCallOptions? options)
        where TService : class
    {
        ArgumentNullException.ThrowIfNull(client);
        if (options is null)
        {
            return client;
        }

        if (client is IRpcClient<TService> generated)
        {
            return generated.WithCallOptions(RpcCallOptions.Add(generated.CallOptions, options));
        }

        return !HeldClients.MayBeIn(client) ? client : throw new ArgumentException(
            $"Call options can't reach the client behind {client.GetType().Name}. Set them on that client, or implement "
            + $"IRpcClient<{typeof(TService).Name}> and pass them on.",
            nameof(client));
    }

    /// <summary>
    /// Returns the same client, which makes each call with the rights of a user, and never with this process's rights. Use it where the
    /// client's scope doesn't say who the user is, as in a singleton or a background job.
    /// </summary>
    /// <remarks>
    /// The rules of ForwardUser apply: this process must be a member of the server's cluster, and the server must call
    /// AcceptForwardedUsers. The call carries the claims that the client's ForwardUser names, or else the name, the id and the roles.
    /// Unless it's the current request's user, the user has no expiration, and its schemes are its identities' authentication types.
    /// If this member's clients have another certificate than its gossip, the client needs ForwardUser, which presents the member's.
    /// The client of a test host needs none of this, and carries all claims.
    /// </remarks>
    /// <param name="client">The client.</param>
    /// <param name="user">The user. If it isn't authenticated, the calls are anonymous.</param>
    /// <exception cref="ArgumentNullException">The client or the user is null.</exception>
    /// <exception cref="ArgumentException">The options can't reach the client's calls. See <see cref="RpcClientExtensions"/>.</exception>
    public static TService WithUser<TService>(this TService client, ClaimsPrincipal user)
        where TService : class => client.WithCallOptions(new RpcCallOptions().WithUser(user));

    /// <summary>Returns the same options for calls with the rights of a user. See <see cref="WithUser{TService}"/>.</summary>
    /// <exception cref="ArgumentNullException">The options or the user is null.</exception>
    public static RpcCallOptions WithUser(this RpcCallOptions options, ClaimsPrincipal user)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(user);
        return options with { NamedUser = user };
    }

    /// <summary>Returns the same client with another timeout for each call.</summary>
    /// <inheritdoc cref="WithCallOptions" path="/exception"/>
    public static TService WithTimeout<TService>(this TService client, TimeSpan timeout)
        where TService : class => client.WithCallOptions(new RpcCallOptions { Timeout = timeout });

    /// <summary>Returns the same client with further metadata for each call. A key that the client has already gets the new values.</summary>
    /// <inheritdoc cref="WithCallOptions" path="/exception"/>
    public static TService WithMetadata<TService>(this TService client, RpcMetadata metadata)
        where TService : class
    {
        ArgumentNullException.ThrowIfNull(metadata);
        return client.WithCallOptions(new RpcCallOptions { Metadata = metadata });
    }
}
