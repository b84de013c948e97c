using System.Text.RegularExpressions;

namespace RpcNet.Generators.Tests.Baseline;

/// <summary>Two versions of a contract, written as one with «old|new».</summary>
/// <param name="Verdict">The beginning of the report after "!" (breaks) or "+" (file is outdated); empty for no report.</param>
/// <param name="Types">Declarations, by default of a message M.</param>
/// <param name="Value">An M that means the same in both versions, and that shows a break.</param>
/// <param name="Method">The contract's method.</param>
internal sealed partial record Change(string Verdict, string Types, string? Value = null, string Method = "Task A(M m);")
{
    public bool Breaks => Verdict.StartsWith('!');

    public static string Version(string source, bool isNew) => Choice().Replace(source, isNew ? "$2" : "$1");

    [GeneratedRegex(@"«(.*?)\|(.*?)»")]
    private static partial Regex Choice();
}
