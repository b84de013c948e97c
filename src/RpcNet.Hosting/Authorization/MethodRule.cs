using Microsoft.AspNetCore.Authorization;

namespace RpcNet.Hosting.Authorization;

/// <summary>What the callers of a method need.</summary>
/// <param name="Source">The attribute or setting that says so, for the log.</param>
/// <param name="NeedsUser">Whether callers without an identity are refused in any case.</param>
/// <param name="Policies">Callers must meet each. They aren't combined, because a combined policy accepts the schemes of any of its parts.</param>
internal sealed record MethodRule(string Source, bool NeedsUser, params AuthorizationPolicy[] Policies)
{
    /// <summary>Why nobody may call the method; null if the rule is known.</summary>
    public string? Problem { get; private init; }

    /// <summary>The authentication schemes that callers can use besides the default one. A rule that's added names no further ones.</summary>
    public IReadOnlyList<string> Schemes { get; init; } = [];

    /// <summary>Whether a process with a certificate must meet the rule as a stranger would.</summary>
    public bool AsksForUser { get; init; }

    /// <summary>Who is admitted even if the policies refuse them; null for nobody.</summary>
    public ControlRequirement? Exempt { get; init; }

    /// <summary>Whether only RpcNet's own code sees the caller, so that the application's claims transformation doesn't run.</summary>
    public bool IsInternal { get; init; }

    /// <summary>What refused callers are told. The application's rules are nobody's business, so they only learn that the log has the reason.</summary>
    public string Advice { get; init; } = "See the server's log for the reason.";

    public static MethodRule Unknown(string problem) => new("methods with unknown attributes are refused", NeedsUser: false) { Problem = problem };

    /// <summary>Admits only the callers that both rules admit.</summary>
    public MethodRule And(MethodRule other) =>
        new($"{Source} and {other.Source}", NeedsUser || other.NeedsUser, [.. Policies.Union(other.Policies)])
        {
            Problem = Problem ?? other.Problem,
            Schemes = Schemes,
            AsksForUser = AsksForUser || other.AsksForUser,
        };
}
