using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Hosting.Configuration;
using RpcNet.Server.Internal;
using RpcNet.Transports;

namespace RpcNet.Hosting.Authorization;

/// <summary>Who may call the methods of one server.</summary>
internal sealed class ServerAuthorization(ServerRegistration registration, IServiceProvider services)
{
    private readonly CallAuthentication _authentication = new(
        [.. services.GetServices<IRpcAuthenticator>().Select(a => (a as ISchemeAuthenticator)?.ForServer(registration.Name) ?? a)],
        services.GetRequiredService<RpcNetSettings>().Options.Authorization,
        services.GetRequiredService<AuthorizationAudit>(),
        services.GetClock(),
        registration.AcceptsUsers ? services.GetRequiredService<PeerVerdicts>() : null,
        isTestHost: services.GetService<Lifetime.TestHostMarker>() is not null);

    private readonly ClaimsTransformation _transformation = new(services);
    private readonly PolicyServices _policies = services.GetRequiredService<PolicyServices>();
    private readonly List<MethodAuthorization> _methods = [];
    private readonly Dictionary<ServedObject, IgnoredRules> _ignored = [];
    private readonly RpcNetRegistration _process = services.GetRequiredService<RpcNetRegistration>();

    private MethodRules Rules => field ??= new MethodRules(
        services.GetRequiredService<RpcNetSettings>(), services.GetRequiredService<IHostEnvironment>().IsDevelopment(), _policies.Provider,
        services.GetRequiredService<PeerVerdicts>(), KnownUsers.Exist(services));

    /// <summary>Reads the rules of all methods, before the server listens.</summary>
    /// <param name="clients">Validates the certificates of clients; null accepts none.</param>
    /// <returns>What must stop the start: a policy doesn't exist, a rule wouldn't apply, or nobody could call a method.</returns>
    public async Task<List<string>> PrepareAsync(PeerCertificateValidator? clients)
    {
        var settings = services.GetRequiredService<RpcNetSettings>();
        var container = services.GetService<IServiceProviderIsService>();
        var problems = registration.Members.Values.OfType<ServedObject>()
            .Where(s => s.Declared.IsAbstract && container?.IsService(s.Declared) == false)
            .Select(static s => $"{s.Declared} isn't registered in the container. Register a class for it, or name the class in AddService.")
            .ToList();
        problems.AddRange(_ignored.Values.SelectMany(static rules => rules.FindProblems()));
        foreach (var method in _methods)
        {
            try
            {
                method.Rule = await CreateRuleAsync(method.Method).ConfigureAwait(false);
            }
            catch (RpcNetStartupException e)
            {
                problems.AddRange(e.Problems);
            }
        }

        if (clients is null && !_authentication.AcceptsTokens
            && _methods.Find(static m => m.Rule.NeedsUser && !MethodPatterns.IsBuiltIn(m.Method.FullName)) is { } closed)
        {
            problems.Add(
                $"{settings.Section}:Certificates:TrustedCaPath = '': nobody could call {closed.Method}, because callers can't identify themselves "
                + $"({closed.Rule.Source}). Set it to a PEM file with the authority of your clients' certificates, accept tokens with AddJwtBearer(), or allow "
                + $"anonymous callers with {settings.Section}:Authorization:AllowAnonymous = true or [AllowAnonymous].");
        }

        var knowsMembers = _process.HasCluster || _process.IsAgent;
        if (registration.AcceptsUsers && (!knowsMembers || services.GetRequiredService<IRpcCertificates>().AllowAnonymousCluster))
        {
            problems.Add("AcceptForwardedUsers believes only members with a certificate. "
                + (knowsMembers ? $"Turn off {settings.Section}:Certificates:Cluster:AllowAnonymous." : "Call AddCluster too."));
        }

        return problems;
    }

    /// <summary>Called once for each method, while the server is created.</summary>
    public CallGuard CreateGuard(ServerMethod method)
    {
        var authorization = new MethodAuthorization(method.Descriptor, _authentication, _transformation, _policies, services.GetRequiredService<AuthorizationAudit>());
        _methods.Add(authorization);
        if (registration.Members.GetValueOrDefault(method.Descriptor.FullName) is not ServedObject served)
        {
            return new CallGuard(authorization.AuthorizeAsync);
        }

        if (!_ignored.TryGetValue(served, out var ignored))
        {
            ignored = new IgnoredRules(served, services);
            _ignored[served] = ignored;
        }

        ignored.Add(method.Descriptor);
        if (served.FindEndpoints is null)
        {
            return new CallGuard(authorization.AuthorizeAsync, ignored.Check);
        }

        return new CallGuard(new EndpointAuthorization(served, authorization, () => Rules, services).AuthorizeAsync, ignored.Check);
    }

    private async Task<MethodRule> CreateRuleAsync(RpcMethod method)
    {
        List<PlacedAttribute>? attributes;
        try
        {
            attributes = registration.Members.GetValueOrDefault(method.FullName) switch
            {
                ServedDelegate served => MethodAttributes.Read(served.Handler),
                ServedObject served => new ServedAttributes(served, method).ReadRules(),
                _ => BuiltInServices.Contains(method) ? null : throw new InvalidOperationException($"The code behind {method} isn't known."),
            };
        }
        catch (InvalidOperationException e)
        {
            return MethodRule.Unknown(e.Message);
        }

        return await Rules.CreateAsync(method.FullName, attributes).ConfigureAwait(false);
    }
}
