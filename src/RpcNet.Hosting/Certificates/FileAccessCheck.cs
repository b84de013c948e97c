namespace RpcNet.Hosting.Certificates;

/// <summary>Tells a folder that this user may not open from one that doesn't exist. File.Exists returns false for both.</summary>
internal static class FileAccessCheck
{
    /// <summary>Returns the folder that keeps this user from reaching a file; null if there's none.</summary>
    public static string? FindClosedFolder(string path)
    {
        string? closed = null;
        for (var inner = path; IsDenied(inner) && Path.GetDirectoryName(inner) is { } folder; inner = folder)
        {
            closed = folder;
        }

        return closed;
    }

    private static bool IsDenied(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return false;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException)
        {
            return e is UnauthorizedAccessException;
        }
    }
}
