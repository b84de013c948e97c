using System.Reflection;

namespace RpcNet.Fuzz;

/// <summary>The inputs that the fuzzer has found, one for each path through the code: a file for each target, with an input in each line.</summary>
internal static class Corpus
{
    public static IEnumerable<byte[]> Read(string target)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream($"{target}.txt");
        if (stream is null)
        {
            yield break;
        }

        using var reader = new StreamReader(stream);
        while (reader.ReadLine() is { } line)
        {
            yield return Convert.FromBase64String(line);
        }
    }

    public static void Write(string path, IEnumerable<byte[]> inputs) =>
        File.WriteAllLines(path, inputs.Select(Convert.ToBase64String).Distinct().OrderBy(static l => l.Length).ThenBy(static l => l, StringComparer.Ordinal));
}
