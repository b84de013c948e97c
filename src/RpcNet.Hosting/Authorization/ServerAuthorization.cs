using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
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
    private readonly Dictionary<RpcMethod, ObjectAuthorization> _objects = [];
    private readonly Dictionary<Type, Implementations> _implementations = [];
    private readonly Dictionary<ServedObject, RegisteredClasses> _registered = [];
    private readonly List<EndpointAuthorization> _endpoints = [];
    private readonly RpcNetRegistration _process = services.GetRequiredService<RpcNetRegistration>();

    private AuthorizationWarnings Warnings =>
        field ??= new(_process, services.GetRequiredService<RpcNetSettings>(), services.GetRequiredService<ILoggerFactory>());

    private MethodRules Rules => field ??= new MethodRules(
        services.GetRequiredService<RpcNetSettings>(), services.GetRequiredService<IHostEnvironment>().IsDevelopment(), _policies.Provider,
        services.GetRequiredService<PeerVerdicts>());

    /// <summary>Reads the rules of all methods. The server then listens.</summary>
    /// <param name="clients">Validates the certificates of clients; null accepts none.</param>
    /// <exception cref="RpcNetStartupException">A policy doesn't exist, or nobody could call a method.</exception>
    public async Task PrepareAsync(PeerCertificateValidator? clients)
    {
        var settings = services.GetRequiredService<RpcNetSettings>();
        var container = services.GetService<IServiceProviderIsService>();
        var problems = registration.Members.Values.OfType<ServedObject>()
            .Where(s => s.Declared.IsAbstract && container?.IsService(s.Declared) == false)
            .Select(static s => $"{s.Declared} isn't registered in the container. Register a class for it, or name the class in AddService.")
            .ToList();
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

        if (problems.Count > 0)
        {
            throw new RpcNetStartupException([.. problems.Distinct()]);
        }

        var adopted = _objects.SelectMany(static o => o.Value.FindAdopted(), static (o, a) => (o.Key, a.Inner, a.Outer));
        Warnings.ReportAdoptedRules([.. adopted]);
        Warnings.ReportHiddenRules([.. _objects.SelectMany(static o => o.Value.FindHidden(), static (o, h) => (o.Key, h.Inner, h.Outer))]);
        if (registration.HasServices && !_authentication.AcceptsTokens)
        {
            Warnings.ReportUnusedHandlers();
        }

        if (clients is not null && _endpoints.Count > 0)
        {
            // Only then does the web server have its endpoints.
            var started = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted;
            started.Register(() => Warnings.ReportCertificatesAsync(_endpoints).GetAwaiter().GetResult());
        }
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

        if (!_implementations.TryGetValue(served.Contract, out var classes))
        {
            _implementations[served.Contract] = classes = Implementations.Find(served.Contract, _process.Services);
        }

        if (!_registered.TryGetValue(served, out var registered))
        {
            var options = services.GetRequiredService<RpcNetSettings>().Options.Authorization;
            _registered[served] = registered = new RegisteredClasses(served, _process, options);
        }

        var objects = new ObjectAuthorization(served, authorization, () => Rules, classes, registered, Warnings);
        _objects[method.Descriptor] = objects;
        var guard = objects.CreateGuard(canActivate: method.Activate is not null, hasFilters: registration.Filters.Count > 0);
        if (served.FindEndpoints is null)
        {
            return guard;
        }

        _endpoints.Add(new EndpointAuthorization(served, authorization, () => Rules, services));
        return guard with { CheckCaller = _endpoints[^1].AuthorizeAsync };
    }

    private async Task<MethodRule> CreateRuleAsync(RpcMethod method)
    {
        List<PlacedAttribute>? attributes;
        try
        {
            attributes = registration.Members.GetValueOrDefault(method.FullName) switch
            {
                ServedDelegate served => MethodAttributes.Read(served.Handler),
                ServedObject => _objects[method].ReadKnownAttributes(),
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
