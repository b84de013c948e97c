using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace RpcNet.Hosting.Certificates;

/// <summary>Creates files and folders for keys. Only the user and the system's administrators can read them.</summary>
internal static class PrivateFiles
{
    private const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Creates a file that is private from its first moment.</summary>
    /// <param name="path">The new file.</param>
    /// <param name="replaced">
    /// The file that it will replace. On Windows, that file's permissions are kept, because an administrator may have
    /// let a service read the key.
    /// </param>
    public static FileStream Create(string path, string replaced)
    {
        if (!OperatingSystem.IsWindows())
        {
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            options.UnixCreateMode = ReadWrite;
            return new FileStream(path, options);
        }

        var rules = ReadRules(replaced) ?? DescribePrivateRules(inheritance: "");
        var security = new FileSecurity();
        security.SetSecurityDescriptorSddlForm(rules, AccessControlSections.Access);
        return new FileInfo(path).Create(
            FileMode.CreateNew, FileSystemRights.Write, FileShare.None, bufferSize: 1, FileOptions.None, security);
    }

    /// <summary>A folder that exists keeps its permissions.</summary>
    public static void CreateFolder(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path, ReadWrite | UnixFileMode.UserExecute);
            return;
        }

        // Otherwise missing parents would become private too.
        var folder = new DirectoryInfo(path);
        folder.Parent?.Create();
        var security = new DirectorySecurity();
        security.SetSecurityDescriptorSddlForm(DescribePrivateRules(inheritance: "OICI"), AccessControlSections.Access);
        folder.Create(security);
    }

    /// <summary>
    /// In Windows' SDDL: nothing is inherited from the parent (P), and the user, the file's owner (OW), the system (SY)
    /// and administrators (BA) have full access (FA). A file server may know the owner by another id than the user's.
    /// </summary>
    /// <param name="inheritance">OICI passes the rules on to the files and folders inside.</param>
    [SupportedOSPlatform("windows")]
    private static string DescribePrivateRules(string inheritance)
    {
        using var identity = WindowsIdentity.GetCurrent();
        string[] accounts = [identity.User!.Value, "OW", "SY", "BA"];
        return "D:P" + string.Concat(accounts.Select(account => $"(A;{inheritance};FA;;;{account})"));
    }

    /// <summary>Returns null if there's no such file, or its permissions can't be read.</summary>
    [SupportedOSPlatform("windows")]
    private static string? ReadRules(string path)
    {
        try
        {
            return new FileInfo(path).GetAccessControl(AccessControlSections.Access)
                .GetSecurityDescriptorSddlForm(AccessControlSections.Access);
        }
        catch (Exception e) when (
            e is IOException or UnauthorizedAccessException or NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }
}
