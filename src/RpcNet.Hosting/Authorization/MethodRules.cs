using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using RpcNet.Hosting.Configuration;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>Combines the attributes in the code with the configuration into one rule for each method.</summary>
/// <param name="settings">The settings.</param>
/// <param name="isDevelopment">Whether the environment is Development.</param>
/// <param name="policies">The application's policies.</param>
/// <param name="peers">Who is a member or an operator.</param>
/// <param name="knowsUsers">Whether the application's rules ask for a user. See <see cref="KnownUsers"/>.</param>
internal sealed class MethodRules(
    RpcNetSettings settings, bool isDevelopment, IAuthorizationPolicyProvider policies, PeerVerdicts peers, bool knowsUsers)
{
    /// <summary>Probes call it without an identity.</summary>
    private const string Health = "rpcnet.Health/";

    /// <summary>Members call it, which need no certificate if the cluster admits anonymous members.</summary>
    private const string Load = "rpcnet.Load/";

    private readonly RpcNetAuthorizationOptions _options = settings.Options.Authorization;

    private string Section => $"{settings.Section}:Authorization";

    /// <summary>Creates the rule of a method. Each key of the configuration adds to it, unless it says Anonymous.</summary>
    /// <param name="method">The method's full name.</param>
    /// <param name="attributes">The attributes of the application's method; null for one of RpcNet's own.</param>
    /// <exception cref="RpcNetStartupException">The rule names a policy that doesn't exist.</exception>
    public async Task<MethodRule> CreateAsync(string method, List<PlacedAttribute>? attributes)
    {
        var isBuiltIn = attributes is null;
        var fromCode = await ReadAttributesAsync(attributes ?? []).ConfigureAwait(false);
        if (fromCode is null && MethodPatterns.IsControl(method))
        {
            // Keys that name these services say who else may use them. Operators and members don't lose the control.
            return MethodPatterns.Find(_options.Methods.Keys, method, isBuiltIn: true) is [.., var longest] && !IsEmpty(longest)
                ? await ReadConfiguredAsync(longest).ConfigureAwait(false) with
                {
                    NeedsUser = !IsAnonymous(longest),
                    AsksForUser = false,
                    Exempt = CreateControlRequirement(method),
                }
                : CreateControlRule(method) with { IsInternal = true };
        }

        var rule = fromCode ?? await CreateDefaultAsync(method, isBuiltIn).ConfigureAwait(false);
        foreach (var pattern in MethodPatterns.Find(_options.Methods.Keys, method, isBuiltIn))
        {
            var configured = await ReadConfiguredAsync(pattern).ConfigureAwait(false);
            rule = IsAnonymous(pattern) ? fromCode ?? configured : rule.And(configured);
        }

        // RpcNet's own methods are for processes.
        return rule with { IsInternal = isBuiltIn && rule.Policies is [], AsksForUser = rule.AsksForUser && !isBuiltIn };
    }

    private MethodRule CreateRule(string source, AuthorizationPolicy policy) =>
        new(source, NeedsUser: policy.Requirements.Any(static r => r is DenyAnonymousAuthorizationRequirement), policy)
        {
            Schemes = policy.AuthenticationSchemes,
            AsksForUser = knowsUsers && !policy.AuthenticationSchemes.Contains(CertificateIdentity.Type),
        };

    private bool IsEmpty(string pattern) => EmptyPermissions.IsEmpty(_options.Methods[pattern]);

    private bool IsAnonymous(string pattern) => _options.Methods[pattern].Equals(MethodPatterns.Anonymous, StringComparison.OrdinalIgnoreCase);

    private async Task<MethodRule> CreateDefaultAsync(string method, bool isBuiltIn)
    {
        if (!isBuiltIn && await policies.GetFallbackPolicyAsync().ConfigureAwait(false) is { } fallback)
        {
            return CreateRule("the FallbackPolicy", fallback);
        }

        var allowsAnonymous = _options.AllowAnonymous ?? isDevelopment;
        var isOpen = allowsAnonymous
            || method.StartsWith(Health, StringComparison.Ordinal)
            || (settings.Options.Certificates.Cluster.AllowAnonymous && method.StartsWith(Load, StringComparison.Ordinal));
        return new MethodRule($"{Section}:AllowAnonymous = {(allowsAnonymous ? "true" : "false")}", NeedsUser: !isOpen);
    }

    /// <summary>
    /// Creates the rule of a method that shows or controls the cluster, in every environment. AllowAnonymous doesn't open it: that setting is about
    /// the application's services.
    /// </summary>
    private MethodRule CreateControlRule(string method)
    {
        var requirement = CreateControlRequirement(method);
        var policy = new AuthorizationPolicyBuilder().AddRequirements(requirement).Build();
        return requirement.AdmitsOperators
            ? new MethodRule($"the default for {MethodPatterns.Admin}*", NeedsUser: false, policy)
            {
                Advice = $"It needs the certificate of an operator (rpcnet certs issue NAME --operator) or of a member. For other callers, set {Section}:Methods:{MethodPatterns.Admin}* on "
                    + "the members.",
            }
            : new MethodRule($"the default for {MethodPatterns.Member}*", NeedsUser: false, policy) { Advice = "Only members can make it." };
    }

    private ControlRequirement CreateControlRequirement(string method) =>
        new(peers, admitsOperators: method.StartsWith(MethodPatterns.Admin, StringComparison.OrdinalIgnoreCase));

    private async Task<MethodRule> ReadConfiguredAsync(string pattern)
    {
        if (IsEmpty(pattern))
        {
            throw new RpcNetStartupException(
                $"{Section}:Methods:{pattern} has no value. Set it to {MethodPatterns.Authenticated}, "
                + $"{MethodPatterns.Anonymous} or the name of a policy, or remove the key.");
        }

        var value = _options.Methods[pattern];
        var source = $"{Section}:Methods:{pattern} = {value}";
        if (IsAnonymous(pattern) || value.Equals(MethodPatterns.Authenticated, StringComparison.OrdinalIgnoreCase))
        {
            return new MethodRule(source, NeedsUser: !IsAnonymous(pattern)) { AsksForUser = knowsUsers && !IsAnonymous(pattern) };
        }

        return await policies.GetPolicyAsync(value).ConfigureAwait(false) is { } policy
            ? CreateRule(source, policy)
            : throw new RpcNetStartupException(
                $"{Section}:Methods:{pattern} = '{value}': must be {MethodPatterns.Authenticated}, {MethodPatterns.Anonymous}, or the name of a policy that the "
                + "application adds with AddAuthorizationCore(o => o.AddPolicy(…)).");
    }

    /// <summary>Combines the attributes as ASP.NET Core does: several [Authorize] apply together, and [AllowAnonymous] cancels them.</summary>
    /// <exception cref="RpcNetStartupException">An attribute names a policy that doesn't exist.</exception>
    public async Task<MethodRule?> ReadAttributesAsync(List<PlacedAttribute> attributes)
    {
        if (attributes.Count == 0)
        {
            return null;
        }

        if (attributes.Find(static a => a.Opens) is { Opens: true } open)
        {
            return new MethodRule($"[AllowAnonymous] on {open.Place}", NeedsUser: false);
        }

        var source = $"[Authorize] on {string.Join(" and ", attributes.Select(static a => a.Place).Distinct())}";
        try
        {
            return await CombineAsync(policies, attributes.ConvertAll(static a => a.Attribute)).ConfigureAwait(false) is { } policy
                ? CreateRule(source, policy)
                : new MethodRule(source, NeedsUser: true) { AsksForUser = knowsUsers };
        }
        catch (InvalidOperationException e)
        {
            throw new RpcNetStartupException($"{source}: {e.Message} Add the policy with AddAuthorizationCore(o => o.AddPolicy(…)).", e);
        }
    }

    /// <summary>Returns the policy that ASP.NET Core makes of an endpoint's metadata; null if it has no requirement.</summary>
    public static async Task<AuthorizationPolicy?> CombineAsync(IAuthorizationPolicyProvider provider, IList<object> metadata)
    {
        // Without IAuthorizeData, this is the fallback policy.
        var policy = await AuthorizationPolicy
            .CombineAsync(provider, metadata.OfType<IAuthorizeData>(), metadata.OfType<AuthorizationPolicy>()).ConfigureAwait(false);
        var builder = policy is null ? new AuthorizationPolicyBuilder() : new AuthorizationPolicyBuilder(policy);
        builder.AddRequirements([.. metadata.OfType<IAuthorizationRequirementData>().SelectMany(static d => d.GetRequirements())]);
        return builder.Requirements.Count == 0 ? null : builder.Build();
    }
}
