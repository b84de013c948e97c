using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RpcNet.Cluster.Agents;
using RpcNet.Hosting;
using RpcNet.Transports;

namespace RpcNet.Hosting.Tests.Calls.Agents;

[RpcService("tests.calls.Mirror")]
public interface IMirror
{
    ValueTask<string> DescribeCallerAsync();

    Task WaitAsync(int milliseconds);
}

internal sealed class Mirror(IRpcContextAccessor calls) : IMirror
{
    public ValueTask<string> DescribeCallerAsync() => new($"{calls.Context!.User.Identity?.Name}/{calls.Context.CallingMember}");

    public Task WaitAsync(int milliseconds) => Task.Delay(milliseconds);
}

/// <summary>Hosts in Production on real connections, with the certificates of <c>rpcnet certs</c>.</summary>
internal sealed class Company : IAsyncDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;
    private readonly List<IHost> _hosts = [];

    public Company() => Authority = ClusterAuthority.Create(Path.Combine(_folder, "ca"), "shop");

    public ClusterAuthority Authority { get; }

    public IServiceProvider Hub => _hosts[0].Services;

    public IPEndPoint Address => Hub.GetRequiredService<IRpcNetEndpoint>().LocalEndPoint!;

    public int Agents => Hub.GetRequiredService<AgentHub>().Agents.Count;

    /// <param name="who">A kind and a name, such as "agent office-1".</param>
    public string Issue(string who)
    {
        var (folder, name) = (Path.Combine(_folder, who), who.Split(' ')[1]);
        var isStranger = who.StartsWith("stranger", StringComparison.Ordinal) && !Directory.Exists(folder);
        using var other = isStranger ? ClusterAuthority.Create($"{folder}-ca", "shop") : null;
        using var certificate = Directory.Exists(folder) ? null : who.Split(' ')[0] switch
        {
            "member" => Authority.IssueMember(folder, name),
            "client" => Authority.IssueClient(folder, name),
            "operator" => Authority.IssueOperator(folder, name),
            _ => (other ?? Authority).IssueAgent(folder, name),
        };
        return folder;
    }

    /// <summary>Issues a certificate as another tool could.</summary>
    public void IssueByHand(string who, string uri, bool canServe)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={who.Split(' ')[1]}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new Uri(uri));
        request.CertificateExtensions.Add(names.Build());
        OidCollection usages = canServe ? [new("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")] : [new Oid("1.3.6.1.5.5.7.3.2")];
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        using var issued = request.Create(Authority.Certificate, Authority.Certificate.NotBefore, Authority.Certificate.NotAfter, [1]);
        File.WriteAllText(Path.Combine(Issue(who), "tls.crt"), issued.ExportCertificatePem());
        File.WriteAllText(Path.Combine(Issue(who), "tls.key"), key.ExportPkcs8PrivateKeyPem());
    }

    public void Revoke(string name, string at)
    {
        Authority.Revoke(name);
        File.Copy(Path.Combine(_folder, "ca", "ca.crl"), Path.Combine(Issue(at), "ca.crl"), overwrite: true);
    }

    public TlsIdentity Load(string who)
    {
        var folder = Issue(who);
        return new(X509Certificate2.CreateFromPemFile(Path.Combine(folder, "tls.crt"), Path.Combine(folder, "tls.key")));
    }

    public RawAgent Connect(string? who) =>
        new(Hub.GetRequiredService<ITransport>(), Address, who is null ? null : Load(who), TimeProvider.System);

    public Task<IHost> StartHubAsync(params string[] settings) =>
        StartAsync("member hub", static rpc => rpc.AcceptAgents().AddDirector().Services.AddRpcClient<IMirror>("agents:"), settings);

    public async Task<IHost> StartAsync(string who, Action<IRpcNetBuilder> configure, params string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(Configure(builder, who, settings));
        return await StartAsync(builder.Build());
    }

    public IRpcNetBuilder Configure(IHostApplicationBuilder builder, string who, params string[] settings)
    {
        builder.Configuration["RpcNet:Transport:AllowTls12"] = $"{Needs.Tls12}";
        foreach (var setting in settings.Prepend("Listen:Address=127.0.0.1:0").Prepend($"Certificates:Directory={Issue(who)}"))
        {
            builder.Configuration[$"RpcNet:{setting.Split('=')[0]}"] = setting.Split('=', 2)[1];
        }

        builder.Services.AddHealthChecks().AddRpcNet();
        return builder.Services.AddRpcNet().AddService<IMirror, Mirror>();
    }

    public async Task<IHost> StartAsync(IHost host)
    {
        _hosts.Add(host);
        await host.StartAsync();
        return host;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            await ((IAsyncDisposable)host).DisposeAsync();
        }

        Authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
