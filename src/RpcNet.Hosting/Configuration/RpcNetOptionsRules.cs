using System.Diagnostics.CodeAnalysis;
using RpcNet.Cluster;
using RpcNet.Input;
using RpcNet.Resolvers;
using RpcNet.Validation;

namespace RpcNet.Hosting.Configuration;

/// <summary>Validates the options: ranges, which the options' attributes have, and rules across options.</summary>
internal sealed class RpcNetOptionsRules
{
    private readonly List<string> _complaints = [];
    private readonly string _section;

    private RpcNetOptionsRules(string section) => _section = section;

    public static IReadOnlyList<string> Check(RpcNetOptions o, RpcNetRegistration registration, string section)
    {
        var rules = new RpcNetOptionsRules(section);
        rules.CheckValues(o, section);
        rules.CheckValues(o.Transport, $"{section}:Transport");
        rules.CheckValues(o.Server, $"{section}:Server");
        rules.CheckListenAddress(o.Listen.Address, "Listen:Address", WhyItListens(registration));
        rules.CheckCertificates(o.Certificates);
        rules.CheckCanary(o.Canary);
        rules._complaints.AddRange(AgentRules.Check(o, registration, section));
        rules.CheckServers(o, registration);
        List<string> methods = [.. registration.Servers.Values.Append(registration.Server).SelectMany(static s => s.Members.Keys)];
        rules.CheckMethods(o.Authorization, methods);
        rules.CheckLimits(o.Server, methods);
        rules.CheckNames(o.Clients.Keys, "Clients", "client", registration.Clients.Select(static c => c.Name));

        if (registration.HasCluster)
        {
            rules._complaints.AddRange(o.Cluster.Validate($"{section}:Cluster"));
            rules._complaints.AddRange(o.Cluster.Balancing.Validate($"{section}:Cluster:Balancing"));
        }

        return rules._complaints;
    }

    public static IReadOnlyList<string> Check(RpcClientOptions o, string name, RpcNetRegistration registration, string section, IEnumerable<string> schemes)
    {
        var rules = new RpcNetOptionsRules(section);
        var key = $"Clients:{name}";
        if (string.IsNullOrEmpty(o.Target))
        {
            rules._complaints.Add(
                $"{section}:{key}:Target is missing: set it in the configuration, or as AddRpcClient<T>(\"…\"). It {TargetRules.Forms}.");
        }
        else if (!TargetRules.TryParse(o.Target, schemes, out var target, out var complaint))
        {
            rules.Complain($"{key}:Target", o.Target, complaint);
        }
        else if (target.Scheme == TargetText.Cluster && !registration.HasCluster)
        {
            rules.Complain(
                $"{key}:Target", o.Target,
                $"needs AddCluster, because only a member knows the others. From outside the cluster, use \"director:host:port?{target.Tags}\"");
        }
        else if (TargetRules.IsOfAgents(target, schemes) && !registration.HasCluster)
        {
            rules.Complain($"{key}:Target", o.Target, "needs AddCluster, because only members can call agents");
        }

        rules._complaints.AddRange(o.Balancing?.Validate($"{section}:{key}:Balancing") ?? []);
        rules.CheckForwarding(o, $"{section}:{key}", registration);
        rules._complaints.AddRange(o.Retries.Validate($"{section}:{key}:Retries"));
        rules.CheckValues(o, $"{section}:{key}");
        rules.CheckTargetHost(o.TargetHost, $"{key}:TargetHost");
        return MisplacedSecrets.Check(o, OptionsModel.Root.Find(nameof(RpcNetOptions.Clients))!.Element!, $"{section}:{key}", rules._complaints);
    }

    /// <summary>Checks that the certificates that clients name exist.</summary>
    public static IReadOnlyList<string> CheckCertificates(
        IEnumerable<KeyValuePair<string, RpcClientOptions>> clients, RpcNetCertificateOptions certificates, string section)
    {
        var rules = new RpcNetOptionsRules(section);
        foreach (var (name, client) in clients)
        {
            rules.CheckCertificateName(client.Certificate, $"Clients:{name}:Certificate", certificates);
        }

        return rules._complaints;
    }

    private static string? WhyItListens(RpcNetRegistration registration) => registration switch
    {
        { HasCluster: true } => "this process is a member of a cluster (AddCluster)",
        { Server.HasServices: true, MayHaveCarriers: false } => "this process serves calls (AddService or Map)",
        _ => null,
    };

    private void CheckForwarding(RpcClientOptions o, string path, RpcNetRegistration registration)
    {
        if (o.ForwardsUser && !registration.HasCluster)
        {
            _complaints.Add($"{path}: ForwardUser needs AddCluster, because servers believe only members. Others can send a token.");
        }

        if (o.ForwardsContext && registration.HasWebService("Hosting.Server.IServer")
            && !registration.HasWebService("Http.IHttpContextAccessor"))
        {
            _complaints.Add($"{path}: to forward users or headers of HTTP requests, call builder.Services.AddHttpContextAccessor().");
        }
    }

    private void CheckCanary(RpcNetCanaryOptions o)
    {
        CheckValues(o, $"{_section}:Canary");
        if (!TagExpression.TryParse(o.Tags, out var tags, out var malformed) || (tags.IsAny && o.Percent > 0))
        {
            Complain("Canary:Tags", o.Tags, malformed ?? "must say which members get the share, such as \"version=2\"");
        }

        if (o.Header is { Length: > 0 } key && (!OutsideHeaders.IsKey(key) || key.EndsWith("-bin", StringComparison.OrdinalIgnoreCase)))
        {
            Complain("Canary:Header", key, "must be a metadata key for text, such as \"x-canary\"");
        }
    }

    private void CheckServers(RpcNetOptions o, RpcNetRegistration registration)
    {
        CheckNames(o.Servers.Keys, "Servers", "server", registration.Servers.Keys);
        var servers = o.Servers.Where(s => registration.Servers.ContainsKey(s.Key)).ToList();
        foreach (var (name, server) in servers)
        {
            CheckListenAddress(server.Address, $"Servers:{name}:Address", $"AddRpcNet(\"{name}\") adds a server");
            CheckCertificateName(server.Certificate, $"Servers:{name}:Certificate", o.Certificates);
        }

        var addresses = servers.Select(static s => (Key: $"Servers:{s.Key}:Address", s.Value.Address))
            .Prepend((Key: "Listen:Address", Address: registration.HasServer ? o.Listen.Address : ""))
            .Where(static a => AddressText.HasFixedPort(a.Address));
        foreach (var same in addresses.GroupBy(static a => a.Address, StringComparer.OrdinalIgnoreCase).Where(static g => g.Count() > 1))
        {
            Complain(same.Last().Key, same.Key, $"is the same as {_section}:{same.First().Key}; every server needs its own port");
        }
    }

    /// <summary>Reports names in the configuration that the application doesn't have.</summary>
    private void CheckNames(IEnumerable<string> configured, string section, string kind, IEnumerable<string> present)
    {
        var names = present.Distinct(StringComparer.OrdinalIgnoreCase).ToList();
        foreach (var name in configured.Except(names, StringComparer.OrdinalIgnoreCase))
        {
            _complaints.Add(names.Count == 0
                ? $"{_section}:{section}:{name}: this application has no {kind} with a name; add it in code or remove the section."
                : $"{_section}:{section}:{name}: this application has no such {kind}; it has {string.Join(", ", names)}.");
        }
    }

    /// <summary>Reports rules that protect nothing, such as those with a misspelled method.</summary>
    private void CheckMethods(RpcNetAuthorizationOptions o, List<string> methods)
    {
        // MethodRules refuses a key without a value if the key applies to a method.
        foreach (var (pattern, value) in o.Methods.Where(static rule => !EmptyPermissions.IsEmpty(rule.Value)))
        {
            if (pattern.TrimEnd('*').Contains('*', StringComparison.Ordinal))
            {
                Complain($"Authorization:Methods:{pattern}", value, "an asterisk is only valid at the end of the key, such as in \"orders.v1.Orders/*\"");
            }
            else if (methods.Count > 0 && !MethodPatterns.IsBuiltIn(pattern) && !methods.Exists(m => MethodPatterns.Matches(pattern, m)))
            {
                Complain($"Authorization:Methods:{pattern}", value, $"this application has no such method; it has {string.Join(", ", methods.Order().Take(10))}");
            }
        }
    }

    private void CheckLimits(RpcNetServerOptions o, List<string> methods)
    {
        foreach (var (pattern, limit) in o.ConcurrencyLimits)
        {
            var key = $"{_section}:Server:ConcurrencyLimits:{pattern}";
            CheckValues(limit, key);
            _complaints.AddRange(limit.MaxCalls is null ? [$"{key}:MaxCalls is missing: set it to the number of slots."] : []);
            if (methods.Count > 0 && !methods.Exists(m => MethodPatterns.Matches(pattern, m)))
            {
                _complaints.Add($"{key}: this application has no such method; it has {string.Join(", ", methods.Order().Take(10))}.");
            }
        }
    }

    private void CheckListenAddress(string address, string key, string? need)
    {
        if (address is { Length: > 0 })
        {
            if (AddressText.ReadListener(address).Problem is { } problem)
            {
                Complain(key, address, need is null ? $"{problem}. Leave it empty in a process that only calls" : problem);
            }
        }
        else if (need is not null)
        {
            _complaints.Add($"{_section}:{key} = '': must be set, such as to \"127.0.0.1:16000\", because {need}. {StartupAdvice.ForTests}");
        }
    }

    private void CheckCertificates(RpcNetCertificateOptions o)
    {
        CheckIdentity(o, "Certificates");
        CheckCertificateName(o.Client, "Certificates:Client", o);
        CheckTargetHost(o.Cluster.TargetHost, "Certificates:Cluster:TargetHost");
        if (o.Client is { Length: > 0 } && o.Names.TryGetValue(o.Client, out var client) && !client.HasIdentity)
        {
            Complain("Certificates:Client", o.Client, $"{_section}:Certificates:Names:{o.Client} has no certificate, only TrustedCaPath");
        }

        foreach (var (name, identity) in o.Names)
        {
            CheckIdentity(identity, $"Certificates:Names:{name}");
            if (!identity.HasIdentity && identity.TrustedCaPath is not { Length: > 0 } && identity.KeyPath is not { Length: > 0 })
            {
                _complaints.Add($"{_section}:Certificates:Names:{name}: needs Path, Subject, Thumbprint or TrustedCaPath.");
            }
        }
    }

    private void CheckTargetHost(string? host, string key)
    {
        if (host is { Length: > 0 } && Uri.CheckHostName(host) == UriHostNameType.Unknown)
        {
            Complain(key, host, "must be one DNS name, without a port. For a wildcard certificate, set a name that it's valid for");
        }
    }

    private void CheckIdentity(RpcNetIdentityOptions o, string key)
    {
        if (o.KeyPath is { Length: > 0 } && o.Path is not { Length: > 0 })
        {
            Complain($"{key}:KeyPath", o.KeyPath, $"needs {_section}:{key}:Path, the certificate that the key belongs to");
        }

        if (o.Path is { Length: > 0 } && o.IsInStore)
        {
            var (name, value) = o.Thumbprint is { Length: > 0 } thumbprint ? ("Thumbprint", thumbprint) : ("Subject", o.Subject);
            Complain($"{key}:{name}", value, $"contradicts {_section}:{key}:Path; set one of them");
        }

        if (o.GetCallback() is not null && (o.Path is { Length: > 0 } || o.IsInStore))
        {
            _complaints.Add($"{_section}:{key}: code provides this certificate (UseCallback), so Path, Subject and Thumbprint can't be set.");
        }
    }

    private void CheckCertificateName(string? name, string key, RpcNetCertificateOptions certificates)
    {
        if (name is { Length: > 0 } && !certificates.Names.ContainsKey(name))
        {
            Complain(key, name, certificates.Names.Count == 0
                ? $"must be a name below {_section}:Certificates:Names, which has none"
                : $"must be a name below {_section}:Certificates:Names: {string.Join(", ", certificates.Names.Keys)}");
        }
    }

    private void CheckValues<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] TOptions>(TOptions options, string path)
        where TOptions : class =>
        _complaints.AddRange(OptionRules.Check(options, path));

    private void Complain(string key, object? value, string rule) =>
        _complaints.Add(OptionRules.Explain($"{_section}:{key}", value, rule));
}
