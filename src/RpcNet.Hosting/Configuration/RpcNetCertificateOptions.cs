namespace RpcNet.Hosting;

/// <summary>The certificate of this process, and whom it trusts. Configuration section <c>RpcNet:Certificates</c>.</summary>
/// <remarks>
/// Files, stores and callbacks are checked for changes every two seconds. New connections use what has changed; open ones go on. When the
/// new certificates can't be used, the old ones stay in use and the reason is logged.
/// </remarks>
public sealed class RpcNetCertificateOptions : RpcNetIdentityOptions
{
    /// <summary>
    /// A folder with the files tls.crt, tls.key and ca.crt, as <c>rpcnet certs issue</c> and Kubernetes secrets have them, and ca.crl if there is a
    /// revocation list. They stand in for those of Path, KeyPath and TrustedCaPath that aren't set. Set it when several processes have
    /// the same content root.
    /// </summary>
    /// <value>
    /// A path, relative to the content root. Default null: "certs", if no certificate is configured and the environment isn't Development. A
    /// process that only calls doesn't use that folder if TrustedCaPath is set.
    /// </value>
    public string? Directory { get; set; }

    /// <summary>
    /// A file with the revocation lists (CRL) of the authorities. Certificates on a list are refused, and the connections of members and callers
    /// that have one are closed. A file named ca.crl beside a certificate or an authority is read without this setting, and in addition to it.
    /// </summary>
    /// <value>A path to PEM or DER, relative to the content root. Default null: only ca.crl is read.</value>
    public string? RevocationListPath { get; set; }

    /// <summary>
    /// Further certificates. Other settings refer to them by name: Client, RpcNet:Servers:&lt;name&gt;:Certificate and
    /// RpcNet:Clients:&lt;name&gt;:Certificate. Clients that ask a server for one of these names (SNI) get that certificate.
    /// </summary>
    public IDictionary<string, RpcNetIdentityOptions> Names { get; set; } =
        new Dictionary<string, RpcNetIdentityOptions>(StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// The certificate that this process presents when it calls servers and other members. Set it when its own certificate is for servers
    /// only, as those of public authorities are.
    /// </summary>
    /// <value>A name below RpcNet:Certificates:Names. Default null: the process's own certificate.</value>
    public string? Client { get; set; }

    /// <summary>Who may be a member of the cluster.</summary>
    public RpcNetClusterCertificateOptions Cluster { get; set; } = new();

    /// <summary>
    /// The folder for development certificates. Without any certificate configured, they are created on the first run in the Development
    /// environment. Set it to a shared folder so that processes of different users or containers trust each other.
    /// </summary>
    /// <value>
    /// A path, relative to the content root. Default null: "rpcnet/certs" in the user's folder for application data, which all projects of that
    /// user share (Linux: ~/.local/share, macOS: ~/Library/Application Support, Windows: %LOCALAPPDATA%).
    /// </value>
    public string? DevelopmentDirectory { get; set; }

    /// <summary>The folder for certificates, if this user can't open it and the process can do without.</summary>
    internal string? ClosedFolder { get; set; }
}

/// <summary>Who may be a member of the cluster. Configuration section <c>RpcNet:Certificates:Cluster</c>.</summary>
public sealed class RpcNetClusterCertificateOptions
{
    /// <summary>
    /// A PEM file with the certificates of members, or the authorities that they must chain to. Set it when these authorities issue certificates to members
    /// only: every process that has one can join, unless the certificate is that of a client or an operator.
    /// </summary>
    /// <value>A path, relative to the content root. Default null: RpcNet:Certificates:TrustedCaPath, whose certificates may be those of callers.</value>
    public string? TrustedCaPath { get; set; }

    /// <summary>
    /// A name that the certificate of every member is valid for. Set it when the authority also issues certificates to processes that aren't
    /// members: without the name, a process can neither join nor answer calls as a worker, unless its certificate names a node of this cluster.
    /// Among members, a wildcard or a common name counts only if they share that certificate's key.
    /// </summary>
    /// <value>
    /// A DNS name. Default null: a member doesn't start unless its certificate names a node or is the only trusted one, or TrustedCaPath is set here.
    /// </value>
    public string? TargetHost { get; set; }

    /// <summary>
    /// Whether processes without a client certificate can join. Only for networks that nobody else can reach; a warning is logged at each
    /// start.
    /// </summary>
    /// <value>Default false.</value>
    public bool AllowAnonymous { get; set; }
}
