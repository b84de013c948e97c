namespace RpcNet.CallBenchmarks.Patterns;

/// <summary>What all systems send in the patterns, and how long their handlers wait.</summary>
internal static class PatternData
{
    public const string Text = "The quick brown fox";
    public const int ShortStreamItems = 5;
    public const int PageBytes = 40_000;
    public const int DownloadBytes = 64 << 20;
    public const int ChunkBytes = 64 << 10;

    public static readonly TimeSpan TokenInterval = TimeSpan.FromMilliseconds(25);
    public static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(5);

    public static byte[] Page => field ??= CreateRandom(PageBytes);

    public static byte[] File => field ??= CreateRandom(DownloadBytes);

    private static byte[] CreateRandom(int length)
    {
        var bytes = new byte[length];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }
}
