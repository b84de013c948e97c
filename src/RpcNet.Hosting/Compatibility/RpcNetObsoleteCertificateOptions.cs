using System.ComponentModel;
using RpcNet.Hosting;
using RpcNet.Transports;

/// <summary>Options that certificates had in 0.1.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RpcNetObsoleteCertificateOptions
{
    extension(RpcNetIdentityOptions options)
    {
        /// <summary>Forwards to Path.</summary>
        [Obsolete("Use Path."), EditorBrowsable(EditorBrowsableState.Never)]
        public string? PfxPath { get => options.Path; set => options.Path = value; }

        /// <summary>Forwards to Subject and Thumbprint.</summary>
        [Obsolete("Use Subject and Thumbprint."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetCertificateStoreOptions Store
        {
            get => new() { Owner = options };
            set => (options.Subject, options.Thumbprint, options.StoreName, options.StoreLocation) = (value.Subject, value.Thumbprint, value.Name, value.Location);
        }
    }

    extension(RpcNetCertificateOptions options)
    {
        /// <summary>Has no effect.</summary>
        [Obsolete(Obsoletions.NoEffect), EditorBrowsable(EditorBrowsableState.Never)]
        public TimeSpan ReloadInterval { get => TimeSpan.FromSeconds(2); set { } }
    }

    extension(RpcNetClusterCertificateOptions options)
    {
        /// <summary>Path of the certificate that this process presents to members.</summary>
        [Obsolete("Use RpcNetCertificateOptions.Client."), EditorBrowsable(EditorBrowsableState.Never)]
        public string? Path { get => options.Identity.Path; set => options.Identity.Path = value; }

        /// <summary>KeyPath of the certificate that this process presents to members.</summary>
        [Obsolete("Use RpcNetCertificateOptions.Client."), EditorBrowsable(EditorBrowsableState.Never)]
        public string? KeyPath { get => options.Identity.KeyPath; set => options.Identity.KeyPath = value; }

        /// <summary>PfxPath of the certificate that this process presents to members.</summary>
        [Obsolete("Use RpcNetCertificateOptions.Client."), EditorBrowsable(EditorBrowsableState.Never)]
        public string? PfxPath { get => options.Identity.Path; set => options.Identity.Path = value; }

        /// <summary>Password of the certificate that this process presents to members.</summary>
        [Obsolete("Use RpcNetCertificateOptions.Client."), EditorBrowsable(EditorBrowsableState.Never)]
        public string? Password { get => options.Identity.Password; set => options.Identity.Password = value; }

        /// <summary>Store of the certificate that this process presents to members.</summary>
        [Obsolete("Use RpcNetCertificateOptions.Client."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetCertificateStoreOptions Store { get => options.Identity.Store; set => options.Identity.Store = value; }

        /// <summary>Takes the certificate that this process presents to members from code.</summary>
        [Obsolete("Use RpcNetCertificateOptions.Client."), EditorBrowsable(EditorBrowsableState.Never)]
        public RpcNetIdentityOptions UseCallback(Func<CancellationToken, ValueTask<TlsIdentity>> callback) => options.Identity.UseCallback(callback);
    }
}
