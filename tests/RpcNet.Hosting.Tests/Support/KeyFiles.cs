using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace RpcNet.Hosting.Tests.Support;

/// <summary>Looks at who may read a file.</summary>
internal static class KeyFiles
{
    public static void AssertPrivate(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
            return;
        }

        using var user = WindowsIdentity.GetCurrent();
        SecurityIdentifier[] trusted = [user.User!, new("OW"), new("SY"), new("BA")];
        Assert.NotEmpty(ListAccounts(path));
        Assert.Empty(ListAccounts(path).Except(trusted));
    }

    [SupportedOSPlatform("windows")]
    public static List<SecurityIdentifier> ListAccounts(string path)
    {
        var rules = new FileInfo(path).GetAccessControl().GetAccessRules(true, true, typeof(SecurityIdentifier));
        return [.. rules.Cast<FileSystemAccessRule>().Select(static rule => (SecurityIdentifier)rule.IdentityReference)];
    }
}
