using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace RpcNet.Input;

/// <summary>Imports private keys for TLS.</summary>
/// <remarks>
/// Windows' TLS can't use a key that is only in memory. So .NET writes the key into a key store until the certificate is
/// disposed. The user's store is in the user's profile, which App Service and some IIS application pools don't load.
/// </remarks>
internal static class KeyImport
{
    private const int FileNotFound = unchecked((int)0x80070002);
    private const int PathNotFound = unchecked((int)0x80070003);
    private const int AccessDenied = unchecked((int)0x80070005);
    private const int NtePermission = unchecked((int)0x80090010);
    private const int NteBadKeyset = unchecked((int)0x80090016);
    private const int NteTemporaryProfile = unchecked((int)0x80090024);

    /// <summary>Imports into the user's key store, or into the machine's if the user has none.</summary>
    /// <param name="import">Loads PKCS #12 with the given flags.</param>
    public static T Run<T>(Func<X509KeyStorageFlags, T> import)
    {
        try
        {
            return import(X509KeyStorageFlags.Exportable);
        }
        catch (CryptographicException e) when (IsStoreFailure(e))
        {
            return import(X509KeyStorageFlags.Exportable | X509KeyStorageFlags.MachineKeySet);
        }
    }

    /// <summary>Returns a copy whose key every TLS library can use. Some can't use a key that was attached.</summary>
    public static X509Certificate2 Copy(X509Certificate2 certificate)
    {
        var bundle = certificate.Export(X509ContentType.Pkcs12);
        return Run(flags => X509CertificateLoader.LoadPkcs12(bundle, password: null, flags));
    }

    /// <summary>Whether an import from memory failed because of Windows' key store, and not because of the key.</summary>
    public static bool IsStoreFailure(Exception e) =>
        e is CryptographicException
        && e.HResult is FileNotFound or PathNotFound or AccessDenied or NtePermission or NteBadKeyset or NteTemporaryProfile;
}
