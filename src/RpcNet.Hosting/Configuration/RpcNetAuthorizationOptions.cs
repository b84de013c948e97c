namespace RpcNet.Hosting;

/// <summary>Who may call the services of this process. Configuration section <c>RpcNet:Authorization</c>.</summary>
/// <remarks>
/// <c>[Authorize]</c> and <c>[AllowAnonymous]</c> in the code have the same purpose. These options can make the code's rules stricter, but not
/// weaker.
/// </remarks>
public sealed class RpcNetAuthorizationOptions
{
    /// <summary>
    /// Whether callers need neither a client certificate nor a token for methods without an attribute. Set it to true where only
    /// trusted processes can reach the port, or until all clients have an identity. Set it to false to develop with the rules of production.
    /// </summary>
    /// <value>Default null: true in the environment Development, otherwise false.</value>
    public bool? AllowAnonymous { get; set; }

    /// <summary>
    /// Whether an agent's certificate identifies a caller, as a client's does. Set it to true if agents call this process's services.
    /// </summary>
    /// <value>Default false: an agent that calls is anonymous.</value>
    public bool AllowAgents { get; set; }

    /// <summary>
    /// Who may call a method. The key is a method such as "orders.v1.Orders/Delete", or the beginning of several with an asterisk, such as
    /// "orders.v1.Orders/*". The value is the name of a policy, "Authenticated", or "Anonymous". All keys that match apply, in addition to what the
    /// method needs without them. "Anonymous" cancels the shorter keys and the default, but not [Authorize]. Use it for rules that differ between
    /// installations of the same program.
    /// </summary>
    /// <value>Default: none. RpcNet's own services need keys that begin with "rpcnet.".</value>
    public IDictionary<string, string> Methods { get; set; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// The names of classes that implement a served contract, but that no call of this process reaches through another class. The host
    /// doesn't start if such a class has [Authorize] or [RpcConcurrencyLimit] attributes that wouldn't apply, unless it's listed here.
    /// </summary>
    /// <value>Default: none. A name is that of the class, with or without its namespace.</value>
    public IList<string> UnreachableClasses { get; set; } = [];

    /// <summary>
    /// Whether a running call ends with Unauthenticated when its token expires. Otherwise, the token is checked only when the call starts. Set
    /// it to true if users must not keep a stream for longer than their token.
    /// </summary>
    /// <value>Default false.</value>
    public bool CloseOnAuthenticationExpiration { get; set; }
}
