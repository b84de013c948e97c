using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Authorization.Infrastructure;
using RpcNet.Hosting.Configuration;
using RpcNet.Server.Internal;

namespace RpcNet.Hosting.Authorization;

/// <summary>
/// Applies what RequireAuthorization demands at the web server's endpoint of the same method, so that RpcNet isn't a way around it. It adds to
/// the method's rule. The web server builds its endpoints after RpcNet has started, so the first call reads them.
/// </summary>
internal sealed class EndpointAuthorization(
    ServedObject served, MethodAuthorization method, Func<MethodRules> rules, IServiceProvider services)
{
    private MethodRule? _rule;
    private volatile bool _isKnown;

    public Type Class => served.Declared;

    public ValueTask AuthorizeAsync(RpcCallContext context) =>
        _isKnown && _rule is null ? method.AuthorizeAsync(context) : CheckAsync(context);

    /// <summary>Whether the method has a policy, and any client certificate meets it.</summary>
    public async Task<bool> IsMetByCertificateAsync()
    {
        try
        {
            AuthorizationPolicy[] all = [.. method.Rule.Policies, .. (await ReadRuleAsync().ConfigureAwait(false))?.Policies ?? []];
            return all.Length > 0 && all.All(static p => p.AuthenticationSchemes.Count == 0)
                && all.SelectMany(static p => p.Requirements).All(static r => r is DenyAnonymousAuthorizationRequirement);
        }
        catch (Exception e) when (e is RpcNetStartupException or InvalidOperationException)
        {
            // The calls fail, and the log then says why.
            return false;
        }
    }

    private async ValueTask CheckAsync(RpcCallContext context)
    {
        var rule = _isKnown ? _rule : await ReadRuleAsync().ConfigureAwait(false);

        // A caller must meet both rules, so the schemes of either rule include all that can succeed.
        var schemes = rule is null || method.Rule.Schemes.Count > 0 ? method.Rule.Schemes : rule.Schemes;
        await method.AuthorizeAsync(context, schemes).ConfigureAwait(false);
        if (rule is not null)
        {
            await method.CheckAsync(rule, (ServerCallContext)context).ConfigureAwait(false);
        }
    }

    private async Task<MethodRule?> ReadRuleAsync()
    {
        var (metadata, isFinal) = served.FindEndpoints!(method.Method, services);
        var own = MethodAttributes.Read(served.Contract, method.Method, served.Declared);
        var added = metadata
            .Where(m => m is IAllowAnonymous || (m is IAuthorizeData or IAuthorizationRequirementData or AuthorizationPolicy && !own.Exists(a => a.Attribute.Equals(m))))
            .Select(m => new PlacedAttribute(served.Declared, m))
            .ToList();
        var rule = added.Exists(static a => a.Opens) ? null : await rules().ReadAttributesAsync(added).ConfigureAwait(false);
        rule = rule is null ? null : rule with { Source = $"RequireAuthorization on the endpoint of {served.Declared.Name}" };
        if (isFinal)
        {
            _rule = rule;
            _isKnown = true;
        }

        return rule;
    }
}
