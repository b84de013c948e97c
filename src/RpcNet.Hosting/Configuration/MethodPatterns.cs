namespace RpcNet.Hosting.Configuration;

/// <summary>The keys and the reserved values of <see cref="RpcNetAuthorizationOptions.Methods"/>.</summary>
internal static class MethodPatterns
{
    /// <summary>Everyone can call the methods.</summary>
    public const string Anonymous = "Anonymous";

    /// <summary>Everyone with a certificate or a token can call the methods.</summary>
    public const string Authenticated = "Authenticated";

    /// <summary>The service that shows and controls the whole cluster.</summary>
    public const string Admin = "rpcnet.Admin/";

    /// <summary>The service by which members do that for each other.</summary>
    public const string Member = "rpcnet.Member/";

    /// <summary>RpcNet's own services only have rules that name them, so that "*" doesn't stop load balancing.</summary>
    private const string BuiltIn = "rpcnet.";

    /// <summary>Whether it's about controlling the cluster. Such methods only have rules that name their service, so that "rpcnet.*" doesn't open them.</summary>
    public static bool IsControl(string methodOrPattern) =>
        methodOrPattern.StartsWith(Admin, StringComparison.OrdinalIgnoreCase) || methodOrPattern.StartsWith(Member, StringComparison.OrdinalIgnoreCase);

    public static bool IsBuiltIn(string methodOrPattern) => methodOrPattern.StartsWith(BuiltIn, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the patterns that apply to a method of RpcNet or of the application, the longest last.</summary>
    public static List<string> Find(IEnumerable<string> patterns, string method, bool isBuiltIn) =>
    [
        .. patterns
            .Where(p => Matches(p, method) && (!isBuiltIn || (IsBuiltIn(p) && IsControl(p) == IsControl(method))))
            .OrderBy(static p => p.EndsWith('*') ? p.Length - 1 : int.MaxValue),
    ];

    public static bool Matches(string pattern, string method) => pattern.EndsWith('*')
        ? method.StartsWith(pattern[..^1], StringComparison.OrdinalIgnoreCase)
        : method.Equals(pattern, StringComparison.OrdinalIgnoreCase);
}
