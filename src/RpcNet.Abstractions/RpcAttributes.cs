namespace RpcNet;

/// <summary>Marks an interface as an RPC contract. RpcNet generates a client for it, and servers can host its implementations.</summary>
/// <param name="name">
/// The service's name on the wire, such as "compute.v1.Compute": 1 to 200 printable ASCII characters without '/' and spaces.
/// </param>
[AttributeUsage(AttributeTargets.Interface, Inherited = false)]
public sealed class RpcServiceAttribute(string name) : Attribute
{
    /// <summary>The service's name on the wire.</summary>
    public string Name { get; } = name;

    /// <summary>
    /// Whether the members of this contract's messages can be null although they're declared without "?", as with
    /// System.Text.Json. The default is false. Arguments, results and stream items themselves still need "?" to be null.
    /// </summary>
    /// <remarks>
    /// The option doesn't change what's sent, so the contract baseline doesn't report it. Without it, a sender still sends the null,
    /// because the receiver's own copy of the type may accept it. A server then logs event 1123. Topics, <c>MapUnary</c> and
    /// <c>CallAsync</c> have no such option.
    /// </remarks>
    public bool AllowNullMembers { get; set; }

    /// <summary>
    /// Whether a local <see cref="DateTime"/> of this contract keeps its clock time in another time zone. The default is false,
    /// so it stays the same instant, as with System.Text.Json. Give both sides the same value.
    /// </summary>
    /// <remarks>
    /// The value travels as the text that System.Text.Json writes. Any offset gives a local time with the same clock time, without a
    /// conversion to the receiver's zone. Inside a type with <c>[RpcJson]</c>, only the receiver's option counts. The option replaces
    /// a DateTime converter in your Nerdbank.MessagePack options. Topics, <c>MapUnary</c> and <c>CallAsync</c> have no such option.
    /// </remarks>
    public bool PreserveDateTime { get; set; }
}

/// <summary>Options for a method of a contract.</summary>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class RpcMethodAttribute : Attribute
{
    /// <summary>The method's name on the wire. The default is the C# name without "Async" at the end.</summary>
    public string? Name { get; set; }

    /// <summary>
    /// Whether the method can safely run twice. Calls of other methods are never hedged, and are only retried if their handler hasn't
    /// started.
    /// </summary>
    public bool Idempotent { get; set; }

    /// <summary>
    /// Whether the method only reads, so that any link or page may call it. <c>MapRpcService</c> then also answers GET. Such a method is
    /// idempotent, unless <see cref="Idempotent"/> says otherwise.
    /// </summary>
    public bool ReadOnly { get; set; }

    /// <summary>The default deadline of calls, in milliseconds. Callers can set another one. 0 means no deadline.</summary>
    public int TimeoutMilliseconds { get; set; }
}

/// <summary>
/// Lets a stream survive its server: if the server is lost, the client continues at another one, and the caller sees neither a gap nor a repetition.
/// </summary>
/// <remarks>
/// Marks the parameter that says where the stream begins: as an <see cref="int"/> or <see cref="long"/>, how many items the caller has; as the type of the
/// items, the last one that it has, or null. The method must return a stream and take none, and it must be able to run twice.
/// For a <see cref="Stream"/> result, it's a <see cref="long"/> that counts bytes. The client adds its count to the value
/// that the caller passed. Resuming after a lost server doesn't use the retry budget. <c>MaxAttempts</c> limits the attempts
/// without a new item, and the servers that the stream may lose in a row.
/// </remarks>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class RpcResumeAttribute : Attribute;
