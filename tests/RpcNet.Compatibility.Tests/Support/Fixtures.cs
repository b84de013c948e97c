namespace RpcNet.Compatibility.Tests.Support;

/// <summary>The data that releases have stored. Fixtures/README.md says what wrote each file.</summary>
internal static class Fixtures
{
    public static string GetPath(params string[] parts) =>
        Path.Combine([Repository.Root, "tests", "RpcNet.Compatibility.Tests", "Fixtures", .. parts]);

    /// <summary>Copies certificates into a new folder, where a test may change them.</summary>
    public static async Task<string> CopyCertificatesAsync(string fixture, Installation installation)
    {
        var folder = installation.CreateFolder();
        await Shell.RunAsync("cp", ["-R", $"{GetPath("certificates", fixture)}/.", folder]);
        return folder;
    }
}
