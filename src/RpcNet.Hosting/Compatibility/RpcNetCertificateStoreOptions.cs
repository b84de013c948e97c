using System.ComponentModel;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Hosting;

/// <summary>Options of 0.1. Use Subject and Thumbprint.</summary>
[Obsolete("Use Subject and Thumbprint."), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RpcNetCertificateStoreOptions
{
    /// <summary>Forwards to the search for the certificate.</summary>
    public StoreLocation Location { get => Owner.StoreLocation ?? StoreLocation.CurrentUser; set => Owner.StoreLocation = value; }

    /// <summary>Forwards to the search for the certificate.</summary>
    public string Name { get => Owner.StoreName ?? "My"; set => Owner.StoreName = value; }

    /// <summary>Forwards to Thumbprint.</summary>
    public string? Thumbprint { get => Owner.Thumbprint; set => Owner.Thumbprint = value; }

    /// <summary>Forwards to Subject.</summary>
    public string? Subject { get => Owner.Subject; set => Owner.Subject = value; }

    internal RpcNetIdentityOptions Owner { get; init; } = new();
}
